#include "media/pixel_aspect.h"

extern "C" {
#include <libavutil/rational.h>
}

#include <cmath>

namespace oasis::media {

Rational pixel_aspect(const VideoInfo& input, int width, int height) {
  const Rational own = input.sample_aspect;
  const double shape = own.value() * input.width / input.height;
  for (const Rational known : {own, Rational{1, 1}}) {
    const double right_width = height * shape / known.value();
    const double right_height = width * known.value() / shape;
    if (std::abs(right_width - width) <= 1 || std::abs(right_height - height) <= 1) return known;
  }
  // The largest term that H.264 and similar codecs can signal and x264 writes.
  constexpr int largest = 4095;
  int num = 1, den = 1;
  av_reduce(&num, &den, std::int64_t{own.num} * input.width * height,
            std::int64_t{own.den} * input.height * width, largest);
  return {num, den};
}

}  // namespace oasis::media

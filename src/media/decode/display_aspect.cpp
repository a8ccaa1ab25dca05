#include "media/decode/display_aspect.h"

#include <fmt/format.h>

#include <cmath>
#include <cstdint>

namespace oasis::media {
namespace {

AVRational scaled_ratio(AVRational ratio, int num, int den) {
  constexpr int kLargestTerm = 65535;  // the limit of bitstreams and of the setsar filter
  av_reduce(&ratio.num, &ratio.den, std::int64_t{ratio.num} * num, std::int64_t{ratio.den} * den,
            kLargestTerm);
  return ratio;
}

}  // namespace

AVRational display_aspect_of(AVRational sample_aspect, int width, int height) {
  const bool is_known = sample_aspect.num > 0 && sample_aspect.den > 0;
  return scaled_ratio(is_known ? sample_aspect : AVRational{1, 1}, width, height);
}

AVRational sample_aspect_for(AVRational display_aspect, int width, int height) {
  return scaled_ratio(display_aspect, height, width);
}

bool is_same_aspect(AVRational a, AVRational b) {
  constexpr double kTolerance = 0.03;
  return std::abs(av_q2d(a) / av_q2d(b) - 1) <= kTolerance;
}

std::string aspect_text(AVRational aspect) {
  constexpr int kSmallTerm = 16;
  return aspect.den <= kSmallTerm ? fmt::format("{}:{}", aspect.num, aspect.den)
                                  : fmt::format("{:.2f}:1", av_q2d(aspect));
}

}  // namespace oasis::media

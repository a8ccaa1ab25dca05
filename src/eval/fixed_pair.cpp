#include "eval/fixed_pair.h"

#include <ATen/ops/from_blob.h>

#include <cstdint>
#include <iterator>

#include "eval/fixed_pair_bytes.h"
#include "media/image/image_bytes.h"

namespace oasis::eval {

std::array<FramePair, 2> fixed_pair() {
  // The image has the degraded frames in its upper half, and their references below them.
  const cv::Mat image = media::decode_jpeg({std::begin(kFixedPairJpeg), std::end(kFixedPairJpeg)});
  const at::Tensor bgr = at::from_blob(image.data, {image.rows, image.cols, 3}, at::kByte);
  const at::Tensor rgb = bgr.flip(2).permute({2, 0, 1});
  const auto frame = [&rgb](std::int64_t row, std::int64_t column) {
    return rgb.chunk(2, 1)[row].chunk(2, 2)[column].contiguous();
  };
  return {{{0, frame(0, 0), frame(1, 0)}, {1, frame(0, 1), frame(1, 1)}}};
}

}  // namespace oasis::eval

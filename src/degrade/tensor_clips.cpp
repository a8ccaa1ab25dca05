// The tensor interface of the degradation pipeline, for programs that use the library.
#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <opencv2/core.hpp>

#include "degrade/pipeline.h"
#include "oasis/core/error.h"

namespace oasis::degrade {
namespace {

/// Converts frames in [0, 255] to a tensor `[3, T, H, W]` in [-1, 1].
at::Tensor tensor_of_frames(const Frames& frames) {
  const int rows = frames.front().rows, cols = frames.front().cols;
  const at::Tensor clip =
      at::empty({static_cast<std::int64_t>(frames.size()), rows, cols, 3}, at::kFloat);
  std::int64_t t = 0;
  for (const cv::Mat& frame : frames) {
    cv::Mat target(rows, cols, CV_32FC3, clip[t++].data_ptr<float>());
    frame.convertTo(target, CV_32FC3, 1.0 / 127.5, -1.0);
  }
  return clip.permute({3, 0, 1, 2}).contiguous();
}

}  // namespace

ClipPair Pipeline::apply(const at::Tensor& hq, const SampleKey& sample) const {
  if (hq.dim() != 4 || hq.size(0) != 3 || hq.numel() == 0 || !hq.is_floating_point()) {
    throw Error(fmt::format("degradation takes a floating-point clip [3, T, H, W], not {} [{}]",
                            c10::toString(hq.scalar_type()), fmt::join(hq.sizes(), ", ")));
  }
  const at::Tensor values =
      ((hq.detach().to(at::kCPU, at::kFloat) + 1.0) * 127.5).permute({1, 2, 3, 0}).contiguous();
  Frames frames;
  for (const at::Tensor& frame : values.unbind()) {
    frames.emplace_back(static_cast<int>(hq.size(2)), static_cast<int>(hq.size(3)), CV_32FC3,
                        frame.data_ptr<float>());
  }
  const DegradedClip clip = run(frames, sample);
  return {tensor_of_frames(clip.hq), tensor_of_frames(clip.lq)};
}

}  // namespace oasis::degrade

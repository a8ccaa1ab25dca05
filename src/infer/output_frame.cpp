#include "infer/output_frame.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <cmath>
#include <cstdint>

#include "infer/hdr_look.h"
#include "infer/source_colors.h"
#include "model/bicubic_x4.h"

namespace oasis::infer {
namespace {

/// frame `[3, h, w]` -> a new one of the size of `result`, a multiple of it.
at::Tensor bicubic_like(const at::Tensor& frame, const at::Tensor& result) {
  const at::Tensor clip = frame.reshape({1, 3, 1, frame.size(1), frame.size(2)});
  return model::bicubic_upscale(clip, result.size(2) / frame.size(2)).view(result.sizes());
}

}  // namespace

at::Tensor resize_frames(const at::Tensor& frames, Size size) {
  if (frames.size(3) == size.width && frames.size(2) == size.height) return frames;
  return at::_upsample_bicubic2d_aa(frames, {size.height, size.width}, /*align_corners=*/false);
}

at::Tensor apply_strength(const at::Tensor& lq, const at::Tensor& result, double strength) {
  if (strength == 0) return bicubic_like(lq, result).clamp_(0, 1);
  const std::int64_t scale = result.size(2) / lq.size(2);
  if (scale == 1) return at::lerp(lq, result, strength).clamp_(0, 1);
  const at::Tensor coarse = at::avg_pool2d(result, {scale, scale}, {scale, scale});
  const double of_input = std::pow(std::max(0., 1 - strength), 4);
  const at::Tensor rest = (1 - strength) * coarse + of_input * (lq - coarse);
  return bicubic_like(rest, result).add_(result, strength).clamp_(0, 1);
}

OutputChain::OutputChain(const SceneModel& model, const UpscaleSettings& settings)
    : settings_(settings),
      color_fix_(model.color_fix().empty() ? frame_ops::ColorFix::none
                                           : frame_ops::color_fix_from(model.color_fix())) {}

at::Tensor OutputChain::apply(const at::Tensor& source, at::Tensor result, Size size,
                              const at::Tensor& beyond) const {
  if (beyond.defined()) result = from_ordinary(result.clamp(0, 1), settings_.color);
  const bool resizes = size != Size{} && size != Size{result.size(2), result.size(1)};
  // Each pass over the frame counts, so it is clamped once. Only resizing takes it unclamped.
  const bool clamps = !resizes || settings_.strength != 1 || beyond.defined();
  result = color_corrected(source, result, clamps);
  if (settings_.strength != 1) result = apply_strength(source, result, settings_.strength);
  if (beyond.defined()) result.add_(bicubic_like(beyond, result));
  if (!resizes) return result;
  result = resize_frames(result.unsqueeze(1), size).squeeze(1);
  return beyond.defined() ? result : result.clamp_(0, 1);
}

at::Tensor OutputChain::color_corrected(const at::Tensor& source, const at::Tensor& result,
                                        bool clamps) const {
  if (color_fix_ != frame_ops::ColorFix::none) {
    const at::Tensor style = bicubic_like(source, result).clamp_(0, 1);
    const at::Tensor fixed =
        frame_ops::fix_colors(result.clamp(0, 1).unsqueeze(0), style.unsqueeze(0), color_fix_)[0];
    return clamps ? fixed.clamp_(0, 1) : fixed;
  }
  if (settings_.source_colors) return with_source_colors(source, result, clamps);
  return clamps ? result.clamp(0, 1) : result;
}

}  // namespace oasis::infer

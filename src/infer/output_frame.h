#pragma once

#include <ATen/core/Tensor.h>

#include "frame_ops/color/color_fix.h"
#include "oasis/infer/upscaler.h"

namespace oasis::infer {

/// frames `[3, n, H, W]` -> `[3, n, size.height, size.width]`: bicubic (a = -0.5) with
/// antialiasing, as ATen has it. The same tensor if the size is right already.
at::Tensor resize_frames(const at::Tensor& frames, Size size);

/// Less or more of what an upscaler invented: 1 is its result, 0 the input's bicubic enlargement,
/// 2 has twice the detail that the input's grid cannot hold.
///
/// Below 1 two bands change at their own pace. What the input's grid can hold turns from the
/// input's into the result's with 1 - (1 - strength)^4: at 0.5 only 6% of the input's noise is
/// left. Finer detail, which is all invented, grows with `strength`; above 1 nothing else does. At
/// scale 1 there is no finer band, and `strength` is the factor of all that the model has changed.
///
/// lq `[3, h, w]`, result `[3, H, W]`, both in [0, 1] -> `[3, H, W]`; strength in [0, 2].
at::Tensor apply_strength(const at::Tensor& lq, const at::Tensor& result, double strength);

/// All that happens to a model's result, for video frames and images alike and at any scale: the
/// return to HDR, colour correction, strength, resizing, clamping.
class OutputChain {
 public:
  OutputChain(const SceneModel& model, const UpscaleSettings& settings);

  /// A source `[3, h, w]` in [0, 1] and the model's `result` for it -> the frame to write, of
  /// `size` (0: the result's), in [0, 1]. `beyond` `[3, h, w]` is defined for HDR only: what the
  /// source has outside [0, 1]. It is added back, and the frame is not clamped.
  at::Tensor apply(const at::Tensor& source, at::Tensor result, Size size = {},
                   const at::Tensor& beyond = {}) const;

 private:
  /// With `clamps`, always a new tensor in [0, 1].
  at::Tensor color_corrected(const at::Tensor& source, const at::Tensor& result, bool clamps) const;

  UpscaleSettings settings_;
  frame_ops::ColorFix color_fix_;  ///< takes the place of `settings_.source_colors`
};

}  // namespace oasis::infer

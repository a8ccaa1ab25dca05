#pragma once

#include <ATen/core/Tensor.h>

#include <string>

#include "model/full_size_model.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {

/// The baseline: plain bicubic interpolation by 4 of each frame by itself, a = -0.75, samples at
/// pixel centres, edges repeated, no antialiasing (`torch.nn.functional.interpolate`, mode
/// "bicubic", align_corners false). Overshoots are not clamped.
class BicubicModel : public ClipModel, public FullSizeModel {
 public:
  explicit BicubicModel(at::Device device = at::kCPU) : device_(device) {}

  at::Tensor upscale(const at::Tensor& lq) override;
  c10::Device device() const override { return device_; }
  ClipRules rules() const override { return {.frames_alone = true, .per_pixel_local = true}; }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override;
  std::string description() const override { return "bicubic interpolation (no model)"; }

  bool takes_full_size() const override { return true; }
  at::Tensor restore_full_size(const at::Tensor& frames) override {
    return frames.to(device_, at::kFloat, /*non_blocking=*/false, /*copy=*/true);
  }

 private:
  at::Device device_;
};

}  // namespace oasis::model

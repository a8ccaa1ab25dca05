#pragma once

#include <ATen/core/Tensor.h>

#include <memory>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// A `ClipModel` whose first step may be bicubic upscaling to the output size. Such a model can
/// skip that step and take input that already has the output size, as in the RealVSR and MVSR4x
/// datasets.
class FullSizeModel {
 public:
  virtual ~FullSizeModel() = default;

  virtual bool takes_full_size() const = 0;

  /// Like `ClipModel::upscale(lq)`, but takes `frames` `[B, 3, F, H, W]` instead of upscaling `lq`
  /// bicubically. The result is a new tensor of the same shape.
  virtual at::Tensor restore_full_size(const at::Tensor& frames) = 0;
};

/// `model` as a model of scale 1, or null if it cannot take full-size input. `model` must outlive
/// the result.
std::unique_ptr<ClipModel> at_full_size(ClipModel& model);

}  // namespace oasis::model

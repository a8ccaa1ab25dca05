#pragma once

#include <ATen/core/Tensor.h>

#include <memory>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// A `ClipModel` whose first step may be a bicubic upscaling to the output's size. Such a model can
/// skip that step and take input that has this size already, as that of RealVSR and MVSR4x.
class FullSizeModel {
 public:
  virtual ~FullSizeModel() = default;

  virtual bool takes_full_size() const = 0;

  /// `ClipModel::upscale(lq)`, with `frames` `[B, 3, F, H, W]` in the place of the upscaled `lq`.
  /// The result is a new tensor of the same shape.
  virtual at::Tensor restore_full_size(const at::Tensor& frames) = 0;
};

/// `model` as a model of scale 1, or null if it cannot take full-size input. `model` must outlive
/// the result.
std::unique_ptr<ClipModel> at_full_size(ClipModel& model);

}  // namespace oasis::model

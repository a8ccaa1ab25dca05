#pragma once

#include <ATen/core/Tensor.h>

#include <string>

#include "checkpoint/lazy_weights.h"

namespace oasis::checkpoint {

/// A checkpoint whose fp8 weights may have scales, as ComfyUI's `*_fp8_e4m3fn_scaled` files do:
/// `LAYER.scale_weight` or `LAYER.weight_scale` beside `LAYER.weight`.
class ScaledWeights {
 public:
  /// Throws `oasis::Error` (unreadable_input) if a scale is missing, or is neither per tensor nor
  /// per row. The message begins with `what`.
  ScaledWeights(StateDict tensors, const std::string& what);

  /// Returns the tensors as stored, without the scales and other quantisation metadata.
  const StateDict& stored() const { return stored_; }

  /// Returns the tensor `name` of `stored()`. If it has a scale, it is converted to float32 and
  /// multiplied by that scale.
  at::Tensor value(const std::string& name) const;

  /// Returns `value()` of every stored tensor.
  LazyWeights values() const;

 private:
  StateDict stored_;
  StateDict scales_;  ///< keyed by the name of the weight that each scale applies to
};

}  // namespace oasis::checkpoint

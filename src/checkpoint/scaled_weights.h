#pragma once

#include <ATen/core/Tensor.h>

#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// A checkpoint whose fp8 weights may have scales, as ComfyUI's `*_fp8_e4m3fn_scaled` files do:
/// `LAYER.scale_weight` or `LAYER.weight_scale` beside `LAYER.weight`.
class ScaledWeights {
 public:
  /// Throws `oasis::Error` (unreadable_input), beginning with `what`, for scales that are missing,
  /// or of another kind than one for a tensor or for each of its rows.
  ScaledWeights(StateDict tensors, const std::string& what);

  /// As stored, without the scales and what else only describes the quantisation.
  const StateDict& stored() const { return stored_; }

  /// A tensor of `stored`: in float32 and multiplied by its scale if it has one, else as it is.
  at::Tensor value(const std::string& name) const;

  /// The `value` of each.
  StateDict values() const;

 private:
  StateDict stored_;
  StateDict scales_;  ///< by the names of their weights
};

}  // namespace oasis::checkpoint

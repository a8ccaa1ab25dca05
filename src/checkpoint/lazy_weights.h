#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <string>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Named tensors that are read or computed one at a time, so that they never have to be in memory
/// together.
struct LazyWeights {
  /// The tensors' names, shapes and dtypes. Their values do not matter, and may be absent (device
  /// "meta").
  StateDict layout;
  /// Returns the values of one name in `layout`. Each call computes them again.
  std::function<at::Tensor(const std::string& name)> read;

  /// Presents tensors that already exist.
  static LazyWeights of(const StateDict& tensors);

  /// Reads all tensors.
  StateDict all() const;

  /// Returns these weights under the names that `rename` gives to `layout`. That function may drop
  /// tensors, but must pass on the others unchanged.
  LazyWeights renamed(const std::function<StateDict(const StateDict&)>& rename) const;
};

}  // namespace oasis::checkpoint

#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/train/loss_term.h"

namespace oasis::train {

/// The tensors of a run's custom losses that can change without the optimizer. Each call asks the
/// losses for them again, since a loss may replace a tensor.
class LossBuffers {
 public:
  using Hashes = std::map<std::string, std::size_t>;

  /// Hashes the frozen buffers and parameters, to find out later which have changed.
  explicit LossBuffers(LossTerms terms);

  /// Returns the `buffers()` and `frozen_buffers()`.
  nn::NamedTensors all() const;
  /// Returns the `buffers()`, and the `frozen_buffers()` of the terms that have trained parameters.
  nn::NamedTensors of_critics() const;
  /// Returns the `buffers()`, and the frozen buffers and parameters that have changed.
  nn::NamedTensors to_save() const;
  /// Loads what `to_save` returned, and ignores the tensors of losses that the run no longer has.
  /// Messages begin with `what`.
  void restore(checkpoint::StateDict saved, const std::string& what);
  /// Hashes the current values of the frozen buffers and parameters.
  Hashes frozen_hashes() const;

 private:
  nn::NamedTensors with_frozen_parameters(nn::NamedTensors tensors) const;

  LossTerms terms_;
  /// The first `frozen_hashes()`, except those of the tensors that `restore` has loaded.
  Hashes initial_;
};

}  // namespace oasis::train

#pragma once

#include <string>

#include "oasis/checkpoint/state_dict.h"
#include "oasis/train/loss_term.h"

namespace oasis::train {

/// The `buffers()` and `frozen_buffers()` of a run's custom losses. Each call asks the losses for
/// them again, since a loss may replace a buffer's tensor.
class LossBuffers {
 public:
  /// Copies the values of the frozen buffers to the host, to find out later which have changed.
  explicit LossBuffers(LossTerms terms);

  nn::NamedTensors all() const;
  /// Returns all buffers, except the frozen ones that still have their initial values.
  nn::NamedTensors to_save() const;
  /// Loads what `to_save` returned, and ignores the buffers of losses that the run no longer has.
  /// Messages begin with `what`.
  void restore(checkpoint::StateDict saved, const std::string& what);

 private:
  LossTerms terms_;
  /// The initial values of the frozen buffers, except of those that `restore` has loaded.
  checkpoint::StateDict initial_;
};

}  // namespace oasis::train

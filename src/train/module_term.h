#pragma once

#include "oasis/nn/named_tensors.h"
#include "oasis/train/loss_term.h"

namespace oasis::train {

/// A loss term that runs a user's PyTorch modules, which behave as in a plain training loop.
class ModuleTerm : public LossTerm {
 public:
  /// Whether the term is computed and backpropagated on its own, after the backward pass of the
  /// other terms. It may then change what that pass reads, and must detach its inputs.
  virtual bool follows_backward() const = 0;

  /// The parameters among `frozen()`. Checkpoints hold those that the user's code has changed, such
  /// as a critic's moving average.
  virtual nn::NamedTensors frozen_parameters() const = 0;
};

inline bool follows_backward(const LossTerm& term) {
  const auto* of_modules = dynamic_cast<const ModuleTerm*>(&term);
  return of_modules != nullptr && of_modules->follows_backward();
}

}  // namespace oasis::train

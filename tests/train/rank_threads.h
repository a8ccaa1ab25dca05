#pragma once

#include <torch/types.h>

#include <cstdlib>
#include <vector>

#include "train/distributed/gradient_buckets.h"

namespace oasis::train::testing {

/// For tests whose ranks are threads of one process: c10d's flight recorder, of which a process has
/// one, crashes when several of them use it at the same time.
[[maybe_unused]] inline const int without_flight_recorder = setenv("TORCH_FR_BUFFER_SIZE", "0", 1);

/// Steps of an optimizer as the trainer makes them, with gradients that are given.
class GivenGradients {
 public:
  /// Sets the parameters' `requires_grad`.
  GivenGradients(const AdamW::Parameters& parameters, std::shared_ptr<Comm> comm)
      : parameters_(parameters), buckets_(with_gradients(parameters), std::move(comm)) {}

  StepReport step(AdamW& optimizer, const std::vector<at::Tensor>& gradients) {
    buckets_.begin(true, true);
    at::Tensor sum = at::zeros({});
    for (std::size_t i = 0; i < gradients.size(); ++i) {
      sum = sum + (parameters_[i].second * gradients[i]).sum();
    }
    sum.backward();
    return optimizer.step(buckets_.finish());
  }

 private:
  static const AdamW::Parameters& with_gradients(const AdamW::Parameters& parameters) {
    for (const auto& item : parameters) item.second.set_requires_grad(true);
    return parameters;
  }

  AdamW::Parameters parameters_;
  GradientBuckets buckets_;
};

}  // namespace oasis::train::testing

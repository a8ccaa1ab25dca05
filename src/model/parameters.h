#pragma once

#include <torch/nn/module.h>

#include <cstdint>
#include <string>

#include "checkpoint/state_dict.h"
#include "nn/parameter_store.h"

namespace oasis::model {

/// Turns off `requires_grad` on a module's parameters, and returns them with their names.
nn::NamedTensors frozen_parameters(const torch::nn::Module& module);

/// Initialises convolutions and norms in place, and returns them: gamma is 1, biases are 0, and
/// weights are uniform with variance 1 / fan_in. If `zero` is not empty, the weights whose names
/// start with it are set to 0.
checkpoint::StateDict initialised(const nn::NamedTensors& parameters, std::uint64_t seed,
                                  const std::string& zero = {});

}  // namespace oasis::model

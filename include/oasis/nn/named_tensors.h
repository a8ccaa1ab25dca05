#pragma once

#include <ATen/core/Tensor.h>

#include <string>
#include <utility>
#include <vector>

namespace oasis::nn {

/// Parameters with their names, in a fixed order. The tensors share the network's memory.
using NamedTensors = std::vector<std::pair<std::string, at::Tensor>>;

}  // namespace oasis::nn

#pragma once

#include <ATen/Functions.h>
#include <ATen/core/Tensor.h>

#include <string>
#include <utility>
#include <vector>

#include "oasis/nn/named_tensors.h"

namespace oasis::nn {

/// The parameters of a frozen network under the names of its published checkpoint. Each is
/// allocated once, uninitialised, in its final dtype, device and memory layout.
class ParameterStore {
 public:
  explicit ParameterStore(c10::TensorOptions options) : options_(options) {}

  /// 5-D weights lie in channels_last_3d, 4-D weights in channels_last: the layouts in which
  /// convolutions on the CPU and on tensor cores need no transposition.
  at::Tensor add(const std::string& name, at::IntArrayRef shape) {
    const auto format = shape.size() == 5   ? at::MemoryFormat::ChannelsLast3d
                        : shape.size() == 4 ? at::MemoryFormat::ChannelsLast
                                            : at::MemoryFormat::Contiguous;
    items_.emplace_back(name, at::empty(shape, options_.memory_format(format)));
    return items_.back().second;
  }

  const NamedTensors& items() const { return items_; }

 private:
  c10::TensorOptions options_;
  NamedTensors items_;
};

}  // namespace oasis::nn

#pragma once

#include <string>
#include <vector>

#include "oasis/checkpoint/safetensors.h"

namespace oasis::checkpoint {

/// Returns the bytes that `write_safetensors` puts before the values of these tensors, which may be
/// on the meta device.
std::string safetensors_header(const StateDict& tensors, const SafetensorsMetadata& metadata);

/// Returns the names in the order in which the values follow that header.
std::vector<std::string> safetensors_order(const StateDict& tensors);

}  // namespace oasis::checkpoint

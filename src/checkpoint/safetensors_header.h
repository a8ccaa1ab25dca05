#pragma once

#include <string>

#include "oasis/checkpoint/safetensors.h"

namespace oasis::checkpoint {

/// Returns the bytes that `write_safetensors` puts before the values of these tensors, which may be
/// on the meta device. Tensors of one dtype follow in the order of their names.
std::string safetensors_header(const StateDict& tensors, const SafetensorsMetadata& metadata);

}  // namespace oasis::checkpoint

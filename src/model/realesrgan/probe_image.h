#pragma once

#include <string>

#include "checkpoint/state_dict.h"
#include "model/model_folder.h"

namespace oasis::realesrgan {

/// Upscales a small synthetic image on the CPU. If the result does not resemble it, returns a
/// warning that names the likely cause, and otherwise an empty string. Weights do not record their
/// input range or activations, so this is the only sign that they were trained with others.
std::string probe_network(const model::ModelCard& card, const checkpoint::StateDict& weights);

}  // namespace oasis::realesrgan

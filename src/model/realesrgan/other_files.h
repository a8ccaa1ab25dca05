#pragma once

#include <filesystem>
#include <string>

#include "checkpoint/state_dict.h"

/// What lies beside an upscaler's weights in a training folder or a download.
namespace oasis::realesrgan {

/// The generator of a checkpoint that holds several networks, its EMA if there is one. Other
/// weights are returned as they are.
checkpoint::StateDict generator_of(checkpoint::StateDict weights);

/// For tensors that are no upscaler: what they are and what to use instead, if that is known.
std::string describe_other_network(const checkpoint::StateDict& weights);

/// Throws `oasis::Error` (usage), with the command that converts it, for a file of ncnn.
void refuse_ncnn_file(const std::filesystem::path& file);

}  // namespace oasis::realesrgan

#pragma once

#include <filesystem>
#include <string>

#include "checkpoint/state_dict.h"

/// Handles what comes with an upscaler's weights in a training folder or a download:
/// discriminators, optimizer states and ncnn files.
namespace oasis::realesrgan {

/// Extracts the generator from a checkpoint that holds several networks, preferring its EMA. Any
/// other weights are returned unchanged.
checkpoint::StateDict generator_of(checkpoint::StateDict weights);

/// For weights that are not an upscaler, returns what they are and what to use instead. Returns an
/// empty string if they are not recognised.
std::string describe_other_network(const checkpoint::StateDict& weights);

/// Throws `oasis::Error` (usage) if `file` is an ncnn model. The message gives the command that
/// converts it.
void refuse_ncnn_file(const std::filesystem::path& file);

}  // namespace oasis::realesrgan

#pragma once

#include <filesystem>

#include "checkpoint/state_dict.h"
#include "oasis/checkpoint/weights_file.h"

namespace oasis::checkpoint {

/// Whether a file is in safetensors format, judged by its content and not its name.
bool is_safetensors(const std::filesystem::path& file);

}  // namespace oasis::checkpoint

#pragma once

#include <filesystem>

#include "checkpoint/state_dict.h"
#include "checkpoint/torch_pickle.h"
#include "oasis/checkpoint/weights_file.h"

namespace oasis::checkpoint {

/// Whether a file is in safetensors format, judged by its content and not its name.
bool is_safetensors(const std::filesystem::path& file);

/// Reads the same files as `load_weights`, but returns every tensor under its full name.
AllTensors load_all_tensors(const std::filesystem::path& path);

}  // namespace oasis::checkpoint

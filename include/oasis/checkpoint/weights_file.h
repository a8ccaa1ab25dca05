#pragma once

#include <filesystem>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Reads weights as CPU tensors from a safetensors file, the index of a sharded one, a folder with
/// either, or a `torch.save` checkpoint (without executing its code). A wrapper prefix that all
/// names share ("module.", "_orig_mod.", "model.") is removed. Throws `oasis::Error`
/// (unreadable_input) that names the file and the defect.
StateDict load_weights(const std::filesystem::path& path);

}  // namespace oasis::checkpoint

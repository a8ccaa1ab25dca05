#pragma once

#include <filesystem>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Reads weights as CPU tensors: a safetensors file, an index of shards, a folder with one of
/// these, or a `torch.save` checkpoint, of which no code is executed. A wrapper's prefix on all
/// names
/// ("module.", "_orig_mod.", "model.") is removed. Throws `oasis::Error` (unreadable_input) with
/// the file and the defect.
StateDict load_weights(const std::filesystem::path& path);

}  // namespace oasis::checkpoint

#pragma once

#include <filesystem>

namespace oasis::catalogue {

/// Writes into `out` the model that a run would have left had it ended at `checkpoint`. Reads only
/// the checkpoint, the start model and the head map. Throws `oasis::Error` for a missing or changed
/// start model, for pretraining, and for a custom model.
void write_checkpoint_model(const std::filesystem::path& checkpoint,
                            const std::filesystem::path& out);

}  // namespace oasis::catalogue

#pragma once

#include <cstdint>
#include <filesystem>

// Protects the models of an earlier run whose checkpoints were deleted, wholly or in part.
namespace oasis::train {

/// Throws `oasis::Error` (usage) if `output` has a finished model but no checkpoint, because
/// training would start from scratch and replace that model.
void refuse_finished_model(const std::filesystem::path& output);

/// Renames `model/` and `best/` to `model-before-STEP` and `best-before-STEP` if the checkpoints
/// cannot reproduce them, and keeps a copy of the log. STEP is where training continues: the newest
/// checkpoint, or 0. Only the holder of the output's lock may call this, after `Trainer::resume`.
void keep_finished_work(const std::filesystem::path& output);

/// Returns a free name for setting `path` aside at `step`, such as `best-before-500`.
std::filesystem::path unused_name(const std::filesystem::path& path, std::int64_t step);

}  // namespace oasis::train

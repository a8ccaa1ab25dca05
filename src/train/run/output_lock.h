#pragma once

#include <filesystem>
#include <string>

#include "core/files/file_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// Reserves an output folder for one run at a time by locking `<output>/run.lock`. The lock is
/// released when the process exits, even by a crash. The file remains and names the last holder.
class OutputLock {
 public:
  /// Creates the folder and locks it. Throws `oasis::Error` (usage) if another run holds the lock.
  /// If the file system does not support locks, logs a warning and continues.
  explicit OutputLock(const std::filesystem::path& output);

 private:
  FileLock lock_;
};

/// Throws `oasis::Error` (usage) if the output folder is inside a bundled model, or inside
/// `data.train`, where the next launch would read the run's own files as training samples.
void refuse_output_among_data(const TrainConfig& config);

/// Throws `oasis::Error` (usage) if `output` has checkpoints. `remedy` tells the user how to
/// resume.
void refuse_to_overwrite(const std::filesystem::path& output, const std::string& remedy);

/// Throws `oasis::Error` (usage) if the output folder has a `model/` or `best/` that holds
/// something other than a model, because training would overwrite it.
void refuse_foreign_folders(const TrainConfig& config);

}  // namespace oasis::train

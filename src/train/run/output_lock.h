#pragma once

#include <filesystem>
#include <string>

#include "core/files/file_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// Keeps an output folder for one run at a time, by a lock on `<output>/run.lock` that ends with
/// the process, however that ends. The file stays, and says who had the lock last.
class OutputLock {
 public:
  /// Makes the folder. `oasis::Error` (usage) if another run has it. Where a file system knows no
  /// locks, warns and goes on.
  explicit OutputLock(const std::filesystem::path& output);

 private:
  FileLock lock_;
};

/// `oasis::Error` (usage) if the output folder lies in the folder `data.train`: the next start
/// would take the run's own files for training samples.
void refuse_output_among_data(const TrainConfig& config);

/// `oasis::Error` (usage) if the folder has checkpoints; `remedy` says how to resume.
void refuse_to_overwrite(const std::filesystem::path& output, const std::string& remedy);

/// Training replaces `model` and `best` in its output folder: `oasis::Error` (usage) if something
/// else has one of these names.
void refuse_foreign_folders(const TrainConfig& config);

}  // namespace oasis::train

#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// The disk space that a run needs in its output folder, in bytes.
struct DiskNeed {
  std::int64_t checkpoint = 0;   ///< the size of one checkpoint
  std::int64_t checkpoints = 0;  ///< the peak number of checkpoints
  std::int64_t models = 0;       ///< the size of `model/` and `best/` together
  std::int64_t clips = 0;        ///< the upscaled clips in `evaluation/`

  std::int64_t all() const { return checkpoint * checkpoints + models + clips; }
};

/// Returns a one-line warning if the run needs more than the `present` bytes that it has already
/// written plus the `free` bytes on the disk. Otherwise returns an empty string.
std::string describe_shortage(const std::filesystem::path& output, const DiskNeed& need,
                              std::int64_t present, std::int64_t free);

/// Estimates the size of one model folder of a run whose checkpoints have `checkpoint` bytes each.
std::int64_t model_bytes(const TrainConfig& config, std::int64_t checkpoint);

/// Estimates the disk space for a run whose checkpoints have `checkpoint` bytes each.
DiskNeed disk_need(const TrainConfig& config, std::int64_t checkpoint);

/// Logs the disk space that the run needs, and warns if the output's file system has too little.
/// `checkpoint` is the size of one checkpoint, and `clips` that of the evaluation's upscaled clips,
/// in bytes. Returns the bytes that the run has yet to write.
std::int64_t report_disk_need(const TrainConfig& config, std::int64_t checkpoint,
                              std::int64_t clips = 0);

}  // namespace oasis::train

#pragma once

#include <cstdint>
#include <filesystem>
#include <string>

#include "train/train_config.h"

namespace oasis::train {

/// What a run will have written in its output folder, in bytes.
struct DiskNeed {
  std::int64_t checkpoint = 0;   ///< one of them
  std::int64_t checkpoints = 0;  ///< how many there are at once: up to one more than are kept
  std::int64_t models = 0;       ///< `model/` and `best/`

  std::int64_t all() const { return checkpoint * checkpoints + models; }
};

/// One line for a run that needs more than `free` bytes beside the `present` ones that it has
/// written already; empty if there is enough.
std::string describe_shortage(const std::filesystem::path& output, const DiskNeed& need,
                              std::int64_t present, std::int64_t free);

/// The need of a run whose checkpoints have `checkpoint` bytes each.
DiskNeed disk_need(const TrainConfig& config, std::int64_t checkpoint);

/// Logs that need, and warns if the file system of the output folder has less room.
void report_disk_need(const TrainConfig& config, std::int64_t checkpoint);

}  // namespace oasis::train

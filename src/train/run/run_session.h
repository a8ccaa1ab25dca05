#pragma once

#include <filesystem>
#include <optional>

#include "train/distributed/rank_group.h"
#include "train/run/output_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// The extra state of a `Trainer` that a user's program opens from a configuration file: the
/// connection to the other ranks, and the lock on the output folder.
struct RunSession {
  /// Connects to the other ranks, if a launcher has started any.
  explicit RunSession(const TrainConfig& config)
      : output(config.output),
        placement(find_placement(process_environment)),
        ranks(placement, config.rank_timeout_seconds) {}

  std::filesystem::path output;
  Placement placement;
  RankGroup ranks;
  std::optional<OutputLock> lock;  ///< only rank 0 holds the lock
  /// Whether `resume` has been called since the last `run`. If not, `run` refuses an output folder
  /// that has checkpoints.
  bool may_overwrite = false;
};

}  // namespace oasis::train

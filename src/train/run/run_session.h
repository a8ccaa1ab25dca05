#pragma once

#include <filesystem>
#include <optional>

#include "train/distributed/rank_group.h"
#include "train/run/output_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// The state that a `Trainer` opened by a user's program holds besides its training loop.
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
  bool may_overwrite = false;      ///< `resume` has been called since the last `run`
};

}  // namespace oasis::train

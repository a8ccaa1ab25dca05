#pragma once

#include <optional>
#include <utility>

#include "train/distributed/rank_group.h"
#include "train/run/output_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// What a process holds from the start of a run to its end: the configuration as it was read, the
/// connection to the other ranks, and the lock on the output folder.
struct RunSession {
  /// Connects to the other ranks, if a launcher has started any.
  explicit RunSession(TrainConfig settings,
                      const Placement& place = find_placement(process_environment))
      : config(std::move(settings)),
        placement(place),
        ranks(placement, config.rank_timeout_seconds) {}

  bool leads() const { return placement.rank == 0; }

  TrainConfig config;
  Placement placement;
  RankGroup ranks;
  std::optional<OutputLock> lock;  ///< only rank 0 holds the lock
  /// Whether `Trainer::resume` has been called since the last `run`. If not, `run` refuses an
  /// output folder that has checkpoints.
  bool may_overwrite = false;
};

}  // namespace oasis::train

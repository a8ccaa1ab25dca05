#pragma once

#include <optional>
#include <utility>

#include "train/distributed/rank_group.h"
#include "train/run/output_lock.h"
#include "train/train_config.h"
#include "trainable/stored_run.h"

namespace oasis::train {

/// What a process holds from the start of a run to its end: the configuration as it was read, the
/// connection to the other ranks, the lock on the output folder, and what that folder held.
struct RunSession {
  /// Connects to the other ranks, if a launcher has started any.
  explicit RunSession(TrainConfig settings,
                      const Placement& place = find_placement(process_environment))
      : config(std::move(settings)),
        placement(place),
        ranks(placement, config.rank_timeout_seconds) {}

  bool leads() const { return placement.rank == 0; }
  /// Reads the output folder into `stored`. Rank 0 locks the folder first, unless `is_dry_run`.
  void open_output(bool is_dry_run) {
    if (leads() && !is_dry_run) lock.emplace(config.output);
    stored = StoredRun(config.output);
  }

  TrainConfig config;
  Placement placement;
  RankGroup ranks;
  std::optional<OutputLock> lock;  ///< only rank 0 holds the lock
  StoredRun stored;                ///< the run before this process trained; see `open_output`
  /// Whether `Trainer::resume` has been called since the last `run`. If not, `run` refuses an
  /// output folder that has checkpoints.
  bool may_overwrite = false;
};

}  // namespace oasis::train

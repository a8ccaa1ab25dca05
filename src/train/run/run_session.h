#pragma once

#include <filesystem>
#include <optional>

#include "train/distributed/rank_group.h"
#include "train/run/output_lock.h"
#include "train/train_config.h"

namespace oasis::train {

/// What a `Trainer` that another program opens holds besides its loop.
struct RunSession {
  /// Meets the other ranks, if a launcher has started any.
  explicit RunSession(const TrainConfig& config)
      : output(config.output),
        placement(find_placement(process_environment)),
        ranks(placement, config.rank_timeout_seconds) {}

  std::filesystem::path output;
  Placement placement;
  RankGroup ranks;
  std::optional<OutputLock> lock;  ///< of rank 0
  bool may_overwrite = false;      ///< `resume` was called, and `run` not since
};

}  // namespace oasis::train

#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <utility>

#include "train/distributed/comm.h"

namespace oasis::train {

/// Describes a checkpoint, model or report that a run is about to write.
struct RoomNeed {
  std::filesystem::path output;  ///< the run's folder
  /// Where it is written. Only files on the same file system are deleted.
  std::filesystem::path target;
  std::int64_t bytes = 0;  ///< its estimated size; with 0, no checkpoint is deleted
  std::int64_t step = 0;   ///< the last step at which the run may have saved a checkpoint
  /// Whether the newest good checkpoint may be deleted too. It must stay while training continues,
  /// because `--resume` returns to it after a divergence, and if the run seems to be diverging.
  bool may_delete_good = false;
};

/// Runs `work`, and returns its `failure_of`.
using WriteAttempt = std::function<std::string(const std::function<void()>& work)>;

/// Deletes a run's own files to make room for its writes. If a write fails although checkpoints
/// were deleted for it, as under an expired quota, nothing more is deleted until `reset`.
class RoomMaker {
 public:
  /// `marker` names an empty file through which a restarted run learns of such a failure.
  explicit RoomMaker(std::filesystem::path marker = {}) : marker_(std::move(marker)) {}

  /// Calls `write`, which does its work through `attempt`, and returns this rank's error message or
  /// an empty string. If any rank lacked disk space or quota, deletes the run's upscaled test
  /// clips, or else its oldest checkpoints if that frees enough, and calls `write` again. Returns
  /// the last result. All ranks must call this.
  std::string write(const RoomNeed& need, Comm& comm,
                    const std::function<std::string(const WriteAttempt& attempt)>& write);

  /// Allows deleting again. Call this when a checkpoint has been saved.
  void reset();

 private:
  void give_up(const RoomNeed& need);

  std::filesystem::path marker_;
  bool has_given_up_ = false;  ///< known only to rank 0, which does the deleting
};

}  // namespace oasis::train

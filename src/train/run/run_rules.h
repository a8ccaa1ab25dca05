#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "trainable/run_facts.h"

// The rules that decide which checkpoints and models a run keeps, and where it resumes. They are
// pure functions that touch no files. tests/train/histories tests them together, and
// docs/restarts.md states them for users.
namespace oasis::train {

/// What is recorded about one checkpoint. The functions below take lists of these in ascending
/// order of step.
struct CheckpointFacts {
  std::int64_t step = 0;
  /// Whether enough healthy training steps have followed the checkpoint for it to count as good.
  bool proved = false;
  /// Whether the run has already been sent back to this checkpoint after diverging.
  bool doubted = false;
};

struct Retention {
  std::int64_t keep_last = 1;
  /// The first checkpoint at or after this step is kept as a fallback against divergence, until
  /// some checkpoint is marked as good.
  std::int64_t fallback_from = std::numeric_limits<std::int64_t>::max();
  /// The earliest step whose checkpoint can still be marked as good (safe to resume after a
  /// divergence).
  std::int64_t provable_from = 0;
  /// Whether a full disk may cost the newest good checkpoint; see `expendable_checkpoints`.
  bool may_delete_good = false;
};

/// Returns the steps of the checkpoints to delete; it is called before and after each save. The run
/// keeps the newest `keep_last` checkpoints, the newest one that has proved good (was followed by
/// enough healthy steps), and the next one that may still prove good.
std::vector<std::int64_t> surplus_checkpoints(const std::vector<CheckpointFacts>& all,
                                              const Retention& retention);

/// Returns the steps of the checkpoints that may be deleted on a full disk, oldest first. The
/// newest one always stays. The newest one that has proved good comes last, and only with
/// `may_delete_good`.
std::vector<std::int64_t> expendable_checkpoints(const std::vector<CheckpointFacts>& all,
                                                 bool may_delete_good);

/// Returns the largest number of checkpoints that an uninterrupted, healthy run has on disk at
/// once, including the one being written. `proof_steps` is the number of steps after which a
/// checkpoint counts as good, so that the older fallback can be deleted.
std::int64_t peak_checkpoints(std::int64_t steps, std::int64_t save_every, std::int64_t keep_last,
                              std::int64_t proof_steps);

/// Returns the checkpoint from which a diverged run should resume. In order of preference:
///
/// 1. the newest one marked as good;
/// 2. the newest one up to step `resumed_at` that was not already tried after a divergence;
/// 3. the oldest one.
///
/// Rules 2 and 3 consider only checkpoints before `last_finite`, the last step with a finite
/// gradient. If none qualifies, the result's step is 0.
CheckpointFacts restart_after_divergence(std::vector<CheckpointFacts> all, std::int64_t resumed_at,
                                         std::int64_t last_finite);

/// The steps at which a run's `model/` and `best/` were saved; 0 if the folder is missing or empty.
struct ResultSteps {
  std::int64_t model = 0, best = 0;
  std::int64_t ended = 0;  ///< the step at which the run last finished, or saved and stopped
};

struct SetAside {
  bool model = false, best = false, log = false;
};

/// Decides which of `model/`, `best/` and the log must be kept under another name, because training
/// from `step` would overwrite finished work. A `best/` that is newer than `step` only because the
/// run crashed stays in place.
SetAside results_to_set_aside(const ResultSteps& results, std::int64_t step);

enum class BestAction : std::uint8_t {
  keep,
  replace,
  /// The scores are not comparable: rename any existing `best/`, and save the candidate as the new
  /// one.
  restart
};

BestAction best_action(const std::optional<ModelScore>& best, const ModelScore& candidate);

}  // namespace oasis::train

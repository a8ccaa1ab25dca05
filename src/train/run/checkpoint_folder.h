#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "checkpoint/state_dict.h"
#include "train/distributed/comm.h"
#include "train/run/make_room.h"
#include "train/run/run_rules.h"
#include "trainable/saved_state.h"

namespace oasis::train {

/// The checkpoints of a run: `<output>/checkpoints/step-00001200/` with `state.json` and one
/// `optimizer-<rank>-of-<world>.safetensors` a rank. A folder of this name is always complete, at
/// whatever moment the process is killed: it is written under another name, flushed to the disk and
/// renamed, and renamed again before it is removed.
///
/// A checkpoint has proved good when the run has gone on well from it for a while; it then holds a
/// file `proved`. `step-00001200.diverged` and `.damaged` are no longer checkpoints, and are
/// removed when the run saves that step again.
///
/// A complete checkpoint whose rename was refused stays as `step-00001200.part`, until there are
/// `keep_last` later ones. A failed deletion never fails a save.
class CheckpointFolder {
 public:
  explicit CheckpointFolder(const std::filesystem::path& output);

  /// Every rank gives its own piece as the only shard of `state`; rank 0 writes the rest, renames,
  /// and removes `surplus_checkpoints` before and after. If a rank cannot write its part, even
  /// after making room, it warns, and all ranks return false.
  bool save(const TrainingState& state, const Retention& retention, Comm& comm);
  /// What makes room for these checkpoints. Other writes during training share it.
  RoomMaker& room_maker() { return room_maker_; }

  /// Returns the folders that may be deleted on a full disk, in that order: the diverged and
  /// damaged ones, then the `expendable_checkpoints` up to `step`.
  std::vector<std::filesystem::path> expendable(std::int64_t step, bool may_delete_good) const;

  /// Notes that a checkpoint has proved good, if it is still there.
  void prove(std::int64_t step) const;

  /// Replaces the validations that a checkpoint remembers, and warns if that fails.
  void record_validation(std::int64_t step, const ValidationRecord& record) const;

  /// Returns the step of `restart_after_divergence`, and renames later checkpoints to `.diverged`.
  std::int64_t retreat(std::int64_t begun, std::int64_t last_finite) const;

  /// The steps of complete checkpoints, or of folders with an ending, ascending.
  std::vector<std::int64_t> steps(const std::string& ending = "") const;

  /// The checkpoint of a step. `oasis::Error` if it is not there, cannot be read, has other values
  /// than were written, or weights that are not finite.
  TrainingState load(std::int64_t step) const;
  /// The newest checkpoint that every rank can read, or nothing. Says which later ones it passes
  /// over, and why; damaged ones are given the ending `.damaged`. `oasis::Error` if there are
  /// checkpoints, but none that can be read. A call of all ranks.
  std::optional<TrainingState> load_newest(Comm comm = {}) const;

 private:
  /// Makes one attempt to save. Returns this rank's error message, or an empty string.
  std::string try_save(const TrainingState& state, Comm& comm, const WriteAttempt& attempt) const;
  std::vector<CheckpointFacts> facts() const;
  /// Deletes leftovers, and the surplus among the checkpoints up to step `newest`.
  void prune(const Retention& retention, std::int64_t step, std::int64_t newest) const;
  void remove_leftovers(std::int64_t step, std::int64_t keep_last) const;
  /// Gives a folder another ending; it is no checkpoint from then on. A failure is a warning.
  void set_aside(std::int64_t step, const char* ending) const;
  void tell_passed_over(std::int64_t chosen) const;
  std::filesystem::path path_of(std::int64_t step) const;
  std::filesystem::path folder_;
  RoomMaker room_maker_;
};

}  // namespace oasis::train

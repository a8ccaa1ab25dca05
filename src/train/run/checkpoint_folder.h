#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checkpoint/state_dict.h"
#include "train/distributed/comm.h"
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
class CheckpointFolder {
 public:
  explicit CheckpointFolder(const std::filesystem::path& output);

  /// Every rank gives its own piece as the only shard of `state`; rank 0 writes the rest, renames,
  /// and then removes all but the newest `keep_last`, the newest one that has proved good and the
  /// one after it, which may be the next to do so; while none has, the first one from step `hold`
  /// on. Where a rank cannot write its part, on a full disk, that rank warns, the earlier
  /// checkpoints stay as they are, and all ranks return false.
  bool save(const TrainingState& state, std::int64_t keep_last, Comm& comm,
            std::int64_t hold = std::numeric_limits<std::int64_t>::max()) const;

  /// Notes that a checkpoint has proved good, if it is still there.
  void prove(std::int64_t step) const;

  /// After a run has diverged: chooses where to go on, and gives the later checkpoints the ending
  /// `.diverged`. That is the newest one that has proved good. Where none has, it is the one that
  /// the run went on from, at step `begun`, the next time one before it, and at last the oldest; 0
  /// if the run had no finite gradient after it either. `last_finite`: the last step that had one.
  std::int64_t retreat(std::int64_t begun, std::int64_t last_finite) const;

  /// The steps of complete checkpoints, or of folders with an ending, ascending.
  std::vector<std::int64_t> steps(const std::string& ending = "") const;

  /// The newest checkpoint whose state.json can be read; empty without one.
  std::filesystem::path newest_readable() const;

  /// The precision of the newest checkpoint that can be read; nothing without one.
  std::optional<std::string> newest_precision() const;

  /// Its layout and reading; empty and 1 if a release that had none wrote it.
  std::optional<std::pair<std::string, int>> newest_layout() const;

  /// The checkpoint of a step. `oasis::Error` if it is not there, cannot be read, has other values
  /// than were written, or weights that are not finite.
  TrainingState load(std::int64_t step) const;
  /// The newest checkpoint that every rank can read, or nothing. Says which later ones it passes
  /// over, and why; damaged ones are given the ending `.damaged`. `oasis::Error` if there are
  /// checkpoints, but none that can be read. A call of all ranks.
  std::optional<TrainingState> load_newest(Comm comm = {}) const;

 private:
  /// The newest that has proved good; 0: none.
  std::int64_t proved() const;
  std::int64_t best_unproved(std::int64_t begun, std::int64_t last_finite) const;
  void remove_surplus(std::int64_t keep_last, std::int64_t hold) const;
  void remove_leftovers(std::int64_t step) const;
  /// Gives a folder another ending; it is no checkpoint from then on.
  void set_aside(std::int64_t step, const char* ending) const;
  void tell_passed_over(std::int64_t chosen) const;
  std::filesystem::path path_of(std::int64_t step) const;
  std::filesystem::path folder_;
};

}  // namespace oasis::train

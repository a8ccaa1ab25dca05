#pragma once

#include <cstdint>
#include <filesystem>

#include "train/train_config.h"

namespace oasis::train {

struct WholeClipOptions {
  int seeds = 1;            ///< variants of each clip
  std::int64_t frames = 0;  ///< of a clip, at most; 0: all
};

/// Makes an evaluation set from the videos of `data.train`: `folder/hq/NAME.mkv`, 8-bit and cut to
/// multiples of the scale at the right and the bottom, and `folder/lq/seed<n>/NAME.mkv`, degraded
/// as a whole and smaller by the scale; FFV1 in RGB, hence exact. `set.json` says what was drawn. A
/// variant depends on (seed, stage, degradation, name, n) alone. Files that are there are kept;
/// `oasis::Error` (usage) if `set.json` does not list them, or says that they are of another clip,
/// length or size, or were drawn otherwise. With a registered operator, a folder that has LQ clips
/// needs `resume`, as in `write_packed`.
///
/// A clip is held in memory: its 8-bit frames, and the pipeline's between two operators; with
/// `degradation: bicubic` one frame. Returns the exit code: 6 if some of the videos cannot be used.
int write_whole_clips(const std::filesystem::path& folder, const TrainConfig& requested,
                      const WholeClipOptions& options, bool resume = false);

}  // namespace oasis::train

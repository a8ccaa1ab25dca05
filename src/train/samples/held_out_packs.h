#pragma once

#include <vector>

#include "data/clip_index.h"
#include "train/run/run_warnings.h"
#include "train/train_config.h"

namespace oasis::train {

struct HeldOutOfPacks {
  /// Each path is the folder of a pack and a clip's file name, as in `PackedOptions::left_out`.
  std::vector<data::HeldOutClip> clips;
  bool is_all = false;  ///< no clip is left to train on
};

/// Finds the validation clips, test clips, sources of packed test sets and excluded clips from
/// which the packed samples of `data.train` were cut. If all of them are validation clips, or all
/// are test clips, that set holds out nothing, and `warn` is told. A sample records only its clip's
/// file name, so this throws `oasis::Error` (usage) if a clip to leave out shares that name with a
/// clip to train on.
HeldOutOfPacks hold_out_of_packs(const TrainConfig& config, const Warn& warn);

}  // namespace oasis::train

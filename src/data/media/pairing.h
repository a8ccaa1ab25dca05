#pragma once

#include <cstdint>

#include "data/media/dataset.h"

namespace oasis::data {

/// Counts of the clips that `pair_clips_into` omitted on purpose.
struct LeftOut {
  std::int64_t copies = 0;  ///< copies of a clip at another scale or in another format
  std::int64_t excluded = 0;
};

/// Adds the clips of `found` to `dataset`, each paired with its LQ clips from `found` or `lq`.
/// Pairs are matched by name, and guessed pairs are confirmed by comparing their content.
LeftOut pair_clips_into(Dataset& dataset, const FoundClips& found, const FoundClips& lq,
                        const DatasetOptions& options, Signatures& signatures);

}  // namespace oasis::data

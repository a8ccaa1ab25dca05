#pragma once

#include <cstdint>

#include "data/media/dataset.h"

namespace oasis::data {

/// Counts of the clips that `pair_clips_into` omitted on purpose.
struct LeftOut {
  std::int64_t copies = 0;  ///< of a clip, at another scale or in another format
  std::int64_t excluded = 0;
};

/// Adds the clips of `found` to `dataset`, each with its LQ partners among them or in `lq`. Names
/// propose the pairs, and the content confirms those that are guessed.
LeftOut pair_clips_into(Dataset& dataset, const FoundClips& found, const FoundClips& lq,
                        const DatasetOptions& options, Signatures& signatures);

}  // namespace oasis::data

#pragma once

#include "data/media/dataset.h"

namespace oasis::data {

/// Replaces each line of a list that names an HQ and an LQ folder by the pairs in those folders,
/// unless they hold the frames of one clip. Adds unpaired clips to `dataset`. Under an
/// earlier `Reading`, such a line stays one clip, and gets a warning.
void search_folder_pairs(FoundClips& found, const DatasetOptions& options, Signatures& signatures,
                         Dataset& dataset);

}  // namespace oasis::data

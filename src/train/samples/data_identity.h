#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "data/clip_index.h"

// Hashes by which `oasis-eval --compare` tells whether two runs had the same training set, wherever
// each run found it. They read little, so an edit that keeps every size may go unnoticed.
namespace oasis::train {

/// Hashes each clip's name, dimensions and file size, and the content of the smallest clip.
std::string identify_clips(const std::vector<data::Clip>& clips);

/// Hashes the names of the shards, and the settings and sources from which they were made. Returns
/// an empty string if a pack has no record of those.
std::string identify_packed_samples(const std::filesystem::path& folder);

}  // namespace oasis::train

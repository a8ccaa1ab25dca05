#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "data/clip_index.h"

// Hashes by which `oasis-eval --compare` tells whether two runs had the same training set, wherever
// each run found it. They read little, so an edit that keeps every size may go unnoticed.
namespace oasis::train {

/// Hashes the names and sizes of all clips, and the content of the smallest.
std::string identify_clips(const std::vector<data::Clip>& clips);

/// Hashes the names of the shards and the folder's samples.json. Returns an empty string if it has
/// no such file.
std::string identify_packed_samples(const std::filesystem::path& folder);

}  // namespace oasis::train

#pragma once

#include <map>
#include <string>
#include <vector>

#include "eval/compare/sources.h"

// How the settings of compared runs differ. In `sources`, the runs of each method are adjacent.
namespace oasis::eval {

/// Returns, by method, the keys that affect the weights and differ among its runs. Seeds may differ
/// in `seed`, and in `start` and `head_map`, which an earlier stage makes for each seed. Throws
/// `oasis::Error` (usage) if two runs of a method are the same training, scored on the same set.
std::map<std::string, std::vector<std::string>> mixed_keys(const std::vector<Source>& sources);

/// Returns a header, and the rows of each key that differs between any two runs, with a column for
/// each method. Returns no rows if the runs differ only in `seed` and `output`.
std::vector<std::vector<std::string>> differing_settings(const std::vector<Source>& sources);

}  // namespace oasis::eval

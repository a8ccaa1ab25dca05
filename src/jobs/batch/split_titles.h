#pragma once

#include <string>
#include <vector>

#include "jobs/batch/find_inputs.h"

namespace oasis::jobs {

/// Advice to join them, for each DVD title of several VOB files that has one among `inputs`. A disc
/// splits a title at arbitrary bytes, so the frames around each split cannot be decoded.
std::vector<std::string> split_title_warnings(const std::vector<FoundInput>& inputs);

}  // namespace oasis::jobs

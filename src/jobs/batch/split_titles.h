#pragma once

#include <string>
#include <vector>

#include "jobs/batch/find_inputs.h"

namespace oasis::jobs {

/// Returns a warning for each DVD title among `inputs` that spans several VOB files, with advice to
/// join them. Discs split titles at arbitrary bytes, so frames near a split cannot be decoded.
std::vector<std::string> split_title_warnings(const std::vector<FoundInput>& inputs);

}  // namespace oasis::jobs

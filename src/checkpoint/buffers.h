#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Loads as `load_strictly` does, but allows infinite values, as in an attention mask. If `source`
/// is empty, as for earlier releases, it warns and leaves the buffers as they are.
void load_buffers(const std::vector<std::pair<std::string, at::Tensor>>& buffers,
                  const StateDict& source, const std::string& what);

}  // namespace oasis::checkpoint

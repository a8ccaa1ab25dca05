#pragma once

#include <ATen/core/Tensor.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace oasis::checkpoint {

/// Tensors by name, as in a Python state dict.
using StateDict = std::map<std::string, at::Tensor>;

/// Whether the pages of a memory-mapped file stay resident after its tensors have been read.
enum class SourcePages {
  keep,
  /// Releases each tensor's pages once it is read, so loading holds only one copy of the weights.
  /// Only valid for state dicts that were read from a file and not modified since.
  release,
};

/// Copies `source` into the tensors of `targets`, converting dtype and device, without recording
/// gradients. Like `load_state_dict(strict=True)`, it requires exactly the same names and shapes in
/// both. Otherwise it throws `oasis::Error` (unreadable_input), whose message begins with `what`.
void load_strictly(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                   const StateDict& source, const std::string& what,
                   SourcePages pages = SourcePages::keep);

/// The entries whose names begin with `prefix`, such as "dit.", with the prefix removed.
StateDict below_prefix(const StateDict& source, const std::string& prefix);

}  // namespace oasis::checkpoint

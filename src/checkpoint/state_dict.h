#pragma once

#include <ATen/core/Tensor.h>

#include <string>
#include <utility>
#include <vector>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::checkpoint {

/// Throws `oasis::Error` (unreadable_input), which begins with `what`, unless `source` has exactly
/// the names and shapes of `targets`, whose values (and devices, "meta" included) do not matter.
void require_fit(const std::vector<std::pair<std::string, at::Tensor>>& targets,
                 const StateDict& source, const std::string& what);

/// Throws `oasis::Error` (unreadable_input), which begins with `what`, if the tensor `name` holds
/// NaN or infinity.
void require_finite(const std::string& name, const at::Tensor& tensor, const std::string& what);

/// Removes the first of `prefixes` that every name begins with; otherwise returns `source` as it
/// is.
StateDict strip_common_prefix(StateDict source, const std::vector<std::string>& prefixes);

}  // namespace oasis::checkpoint

#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::convert {

/// Warns if `context`, the `[1, width]` embedding of the empty prompt, differs from six reference
/// values of the published umT5-XXL. `weights` are the text encoder's tensors from `file`. Encoders
/// of another width or with 8-bit weights are not checked.
void check_empty_prompt(const at::Tensor& context, const checkpoint::StateDict& weights,
                        const std::filesystem::path& file);

}  // namespace oasis::convert

#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::convert {

/// Checks the text encoder's output. `context`, `[1, width]`, is the embedding of the empty prompt.
/// It is compared with six known values from the published umT5-XXL, and a difference gives a
/// warning. `weights` are the encoder's tensors as stored in `file`. The check is skipped for
/// encoders of another width or with 8-bit weights.
void check_empty_prompt(const at::Tensor& context, const checkpoint::StateDict& weights,
                        const std::filesystem::path& file);

}  // namespace oasis::convert

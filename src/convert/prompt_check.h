#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>

#include "oasis/checkpoint/state_dict.h"

namespace oasis::convert {

/// Compares `context` `[1, width]`, the embedding of the empty prompt, with six known values of the
/// published umT5-XXL, and warns if they differ. `weights` are the stored tensors of `file` that it
/// was computed from. Encoders of another width or with 8-bit weights are not compared.
void check_empty_prompt(const at::Tensor& context, const checkpoint::StateDict& weights,
                        const std::filesystem::path& file);

}  // namespace oasis::convert

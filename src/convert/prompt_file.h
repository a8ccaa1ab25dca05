#pragma once

#include <filesystem>

#include "model/oasis/model_description.h"

namespace oasis::convert {

/// Reads a prompt embedding `[n, text_dim]` or `[1, n, text_dim]` from a .pth or safetensors file,
/// writes it into the model `folder`, and records it in `about`, whose `dit` must be set.
///
/// Wan pads a prompt with zeros to 512 rows. A `trained` model attends to exactly the n rows of its
/// file instead, unless the tensor is the `context` of a model folder, which is stored unpadded.
/// Throws `oasis::Error` (unreadable_input) unless exactly one tensor has such a shape, and is
/// finite.
void import_prompt(const std::filesystem::path& file, bool trained,
                   const std::filesystem::path& folder, model::ModelDescription& about);

}  // namespace oasis::convert

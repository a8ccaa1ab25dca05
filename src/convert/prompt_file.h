#pragma once

#include <filesystem>

#include "model/oasis/model_description.h"

namespace oasis::convert {

/// Reads a prompt embedding `[n, text_dim]` or `[1, n, text_dim]` from a .pth or safetensors file,
/// writes it into the model `folder`, and records it in `about`. `about.dit` must already be set.
///
/// Wan pads a prompt with zeros to 512 rows. If `trained` is set (the DiT is already fine-tuned for
/// super-resolution), the model attends to exactly the file's n rows instead. A tensor named
/// `context` is always padded, because OASIS's model folders store it without its padding.
///
/// Throws `oasis::Error` (unreadable_input) unless the file has exactly one tensor of such a shape,
/// and its values are finite.
void import_prompt(const std::filesystem::path& file, bool trained,
                   const std::filesystem::path& folder, model::ModelDescription& about);

}  // namespace oasis::convert

#pragma once

#include <filesystem>

#include "model/oasis/model_description.h"

namespace oasis::convert {

/// Reads a prompt embedding `[n, text_dim]` or `[1, n, text_dim]` from a .pth or safetensors file,
/// writes it into the model `folder`, and records it in `about`. `about.dit` must already be set.
///
/// The model will pad the prompt with zeros to 512 rows, as Wan does. With `trained` (a DiT already
/// fine-tuned for super-resolution), it does not pad, unless the tensor is named `context`: that
/// name marks an OASIS prompt file, whose padding was stripped.
///
/// Throws `oasis::Error` (unreadable_input) unless the file has exactly one such tensor, with
/// finite values.
void import_prompt(const std::filesystem::path& file, bool trained,
                   const std::filesystem::path& folder, model::ModelDescription& about);

}  // namespace oasis::convert

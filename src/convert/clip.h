#pragma once

#include <filesystem>

namespace oasis::convert {

/// Writes to `out` what CLIP-IQA needs of `archive`, OpenAI's RN50.pt or timm's safetensors file of
/// it, which are checked by their hashes.
void clip_for_iqa(const std::filesystem::path& archive, const std::filesystem::path& out);

}  // namespace oasis::convert

#pragma once

#include <filesystem>
#include <string>
#include <utility>

namespace oasis::media {

/// The type and data of the PNG chunk, directly after the header, that marks OASIS's output.
std::pair<std::string, std::string> png_signature();

/// Marks an OpenEXR file encoded by FFmpeg as OASIS's output, by replacing FFmpeg's name in it.
void sign_exr(std::string& exr);

/// Whether a file is an unmodified output frame of OASIS: its name is a frame number, and it either
/// has OASIS's signature or is encoded as in the older releases that wrote no signature.
bool is_result_image(const std::filesystem::path& path);

}  // namespace oasis::media

#pragma once

#include <filesystem>
#include <string>
#include <utility>

namespace oasis::media {

/// The type and data of the PNG chunk, directly after the header, that marks OASIS's output.
std::pair<std::string, std::string> png_signature();

/// Marks an OpenEXR file encoded by FFmpeg as OASIS's output, by replacing FFmpeg's name in it.
void sign_exr(std::string& exr);

/// Returns the text by which a frame that keeps its source's name is recognised under that name. It
/// is a comment after the signature of a PNG file, and follows the data of an OpenEXR file.
std::string name_tag(const std::filesystem::path& path);

/// Whether a file is an unmodified output frame of OASIS. Either it has the `name_tag` of its name,
/// or that name is a frame number, and it has OASIS's signature or is encoded as in the older
/// releases that wrote no signature.
bool is_result_image(const std::filesystem::path& path);

}  // namespace oasis::media

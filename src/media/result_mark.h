#pragma once

#include <filesystem>
#include <string>

namespace oasis::media {

/// Whether a PNG file ends with its IEND chunk, and so is not truncated.
bool is_complete_png(const std::filesystem::path& path);

/// Appends a trailer to a finished file (PNG, JPEG, OpenEXR, MP4, MOV, Matroska, WebM) that marks
/// it as OASIS's output and stores `work`, a word of up to 950 bytes, and the file size. In an
/// image sequence the last frame is marked. Players ignore the trailer. Throws `Error` (`failed`).
void mark_result(const std::filesystem::path& result, const std::string& work);

/// Returns the fingerprint that `mark_result` stored in an output, or an empty string if the output
/// is unmarked or has changed since. Reads only the last bytes of the file.
std::string stored_fingerprint(const std::filesystem::path& result);

}  // namespace oasis::media

#pragma once

#include <filesystem>
#include <string>

namespace oasis::media {

/// Whether a PNG file reaches its last chunk.
bool is_complete_png(const std::filesystem::path& path);

/// Appends a trailer to a finished file (PNG, JPEG, OpenEXR, MP4, MOV, Matroska, WebM) that marks
/// it as OASIS's output and stores `work`, a 16-character fingerprint, and the file size. In an
/// image sequence the last frame is marked. Players ignore the trailer. Throws `Error` (`failed`).
void mark_result(const std::filesystem::path& result, const std::string& work);

/// The `work` that a result was marked with; empty if it was not, or has been changed since. Reads
/// the last bytes alone.
std::string work_of_result(const std::filesystem::path& result);

}  // namespace oasis::media

#pragma once

#include <filesystem>

namespace oasis {

/// Whether a file is a playlist, manifest or script, whose video is in the files that it names.
/// Like FFmpeg, this recognises scripts by their extension and the others by their first bytes.
bool is_playlist(const std::filesystem::path& path);

}  // namespace oasis

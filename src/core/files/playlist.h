#pragma once

#include <filesystem>

namespace oasis {

/// Whether a file is a playlist, manifest or script: one that holds no video itself, but refers to
/// other files. Like FFmpeg, this recognises AviSynth and VapourSynth scripts by their extension,
/// and the other formats by their first bytes.
bool is_playlist(const std::filesystem::path& path);

}  // namespace oasis

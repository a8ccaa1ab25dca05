#pragma once

#include <filesystem>
#include <string>

namespace oasis::media {

/// The FFmpeg URL for an input name. "-" is standard input, and a colon in a file name is not
/// treated as a protocol separator.
std::string stream_address(const std::string& name);

/// The FFmpeg URL for an output file.
std::string file_address(const std::filesystem::path& path);

/// Whether an input can be read only once: "-", a named pipe, a socket.
bool is_pipe(const std::filesystem::path& path);

}  // namespace oasis::media

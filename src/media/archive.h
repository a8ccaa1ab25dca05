#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

/// Archives and LMDB databases. FFmpeg reads some of them as a video, with the files inside as
/// frames in an arbitrary order.
namespace oasis::media {

/// The number of bytes at the start of a file that `explain_archive` needs.
inline constexpr std::size_t kArchiveHeaderBytes = 512;

/// Returns an error message if the file `name`, which begins with `start`, is an archive, and
/// otherwise an empty string.
std::string explain_archive(const std::filesystem::path& name, std::string_view start);

/// Throws that message as `Error` (`unreadable_input`), if `path` is a regular file and has one.
void refuse_archive(const std::filesystem::path& path);

}  // namespace oasis::media

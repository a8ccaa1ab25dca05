#pragma once

#include <filesystem>
#include <string>

/// Camera raw and linear-light images, which FFmpeg may decode, but to values that are not meant
/// for display.
namespace oasis::media {

/// Returns an error message if `path` is such a file or an archive, and otherwise an empty string.
std::string explain_undeveloped(const std::filesystem::path& path);

/// Throws that message, if there is one, as `Error` (`unreadable_input`).
void refuse_undeveloped(const std::filesystem::path& path);

/// The error message for an input that is known to be OpenEXR or Radiance HDR.
std::string explain_linear_light(const std::string& name);

}  // namespace oasis::media

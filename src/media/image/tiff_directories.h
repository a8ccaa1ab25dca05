#pragma once

#include <filesystem>
#include <string>

/// Checks that need all image file directories (IFDs) of a TIFF file. FFmpeg reads only the first.
namespace oasis::media {

/// Whether a TIFF file holds undeveloped sensor data in any of its directories.
bool has_sensor_data(const std::filesystem::path& path);

/// Returns a message if a TIFF file, or one in a folder, has pages after its first; otherwise an
/// empty string. Thumbnails, the levels of a pyramid and masks are not pages.
std::string describe_unread_pages(const std::filesystem::path& path);

}  // namespace oasis::media

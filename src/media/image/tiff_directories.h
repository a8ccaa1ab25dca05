#pragma once

#include <filesystem>
#include <string>

// A TIFF file can hold several images, each described by an image file directory (IFD). FFmpeg
// reads only the first. The functions here read all of them, to find what FFmpeg would miss.

namespace oasis::media {

/// Whether a TIFF file holds undeveloped sensor data in any of its directories.
bool has_sensor_data(const std::filesystem::path& path);

/// Returns a message if a TIFF file, or one in a folder, has pages after its first; otherwise an
/// empty string. Thumbnails, the levels of a pyramid and masks are not pages. A camera raw file
/// gets no message, since it is refused as raw when it is opened.
std::string describe_unread_pages(const std::filesystem::path& path);

}  // namespace oasis::media

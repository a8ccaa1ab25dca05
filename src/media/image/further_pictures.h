#pragma once

#include <filesystem>

namespace oasis::media {

/// Throws `Error` (`unreadable_input`) if `path` is a TIFF file with several pages, or a folder
/// that holds one.
void refuse_further_pages(const std::filesystem::path& path);

/// Throws `Error` (`unreadable_input`) if reading `image` as one picture would leave out others,
/// because it is animated or a TIFF with several pages.
void require_single_picture(const std::filesystem::path& image);

/// The same for an input that is read as a video. An animation by itself is read whole, but each
/// image of a folder gives only one frame.
void require_all_pictures_read(const std::filesystem::path& video);

}  // namespace oasis::media

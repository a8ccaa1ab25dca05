#pragma once

#include <filesystem>

namespace oasis::data {

/// What a clip holds that its samples leave out.
struct IgnoredContent {
  bool transparency = false;  ///< an alpha channel that is opaque throughout does not count
  bool pages = false;         ///< the pages of a TIFF file after its first
};

/// Examines a video, photo or folder of frames. It decodes only what may have an alpha channel, and
/// stops without an error where the clip is unreadable.
IgnoredContent find_ignored_content(const std::filesystem::path& clip);

}  // namespace oasis::data

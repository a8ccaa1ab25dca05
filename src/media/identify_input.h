#pragma once

#include <filesystem>

#include "core/files/input_identity.h"
#include "media/file_kind.h"
#include "oasis/media/frame_range.h"

namespace oasis::media {

/// Identifies a video or a folder of images. One of over 1 GB is not hashed if only a `range` of it
/// is read, since hashing would take longer than the work.
inline InputIdentity identify_input(const std::filesystem::path& input, const FrameRange& range) {
  return {input, is_image_file, range == FrameRange() || total_bytes(input) <= 1'000'000'000};
}

}  // namespace oasis::media

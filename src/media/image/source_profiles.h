#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace oasis::media {

/// The ICC profiles of the frames of a source that is an image sequence or a single image.
class SourceProfiles {
 public:
  /// A `source` that is neither an image nor a folder of images, or is empty, has no profiles.
  explicit SourceProfiles(const std::filesystem::path& source);

  /// Returns the ICC profile of the frame at `pts`, which is the image's index; empty if it has
  /// none.
  std::string of_frame(std::int64_t pts) const;

  /// Whether the first image looks different without its profile.
  bool changes_colors() const;

 private:
  std::vector<std::filesystem::path> images_;
};

}  // namespace oasis::media

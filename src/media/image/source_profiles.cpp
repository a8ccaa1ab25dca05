#include "media/image/source_profiles.h"

#include <system_error>

#include "media/color/icc_profile.h"
#include "media/file_kind.h"
#include "media/image/photo_folder.h"
#include "media/image/photo_reader.h"
#include "oasis/core/error.h"

namespace oasis::media {

SourceProfiles::SourceProfiles(const std::filesystem::path& source) {
  std::error_code error;
  if (std::filesystem::is_directory(source, error)) {
    images_ = pictures_in(source);
  } else if (is_image_file(source) && std::filesystem::is_regular_file(source, error)) {
    images_ = {source};
  }
}

std::string SourceProfiles::of_frame(std::int64_t pts) const {
  const auto index = static_cast<std::size_t>(images_.size() == 1 ? 0 : pts);
  if (index >= images_.size()) return {};
  try {
    return read_icc_profile(images_[index]);
  } catch (const Error&) {
    return {};  // the reader reports unreadable images
  }
}

bool SourceProfiles::changes_colors() const {
  const std::string profile = of_frame(0);
  return !profile.empty() && !is_srgb_profile(profile);
}

}  // namespace oasis::media

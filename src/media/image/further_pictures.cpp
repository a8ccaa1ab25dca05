#include "media/image/further_pictures.h"

#include <string>
#include <system_error>

#include "media/file_kind.h"
#include "media/image/image_header.h"
#include "media/image/tiff_directories.h"
#include "oasis/core/error.h"

namespace oasis::media {

void refuse_further_pages(const std::filesystem::path& path) {
  const std::string pages = describe_unread_pages(path);
  if (!pages.empty()) throw Error(ExitCode::unreadable_input, pages);
}

void require_single_picture(const std::filesystem::path& image) {
  refuse_further_pages(image);
  if (!read_picture_header(image).animated) return;
  throw Error(ExitCode::unreadable_input,
              image.string() +
                  " is animated, and only its first frame would be written: upscale it by itself, "
                  "to a video or a folder");
}

void require_all_pictures_read(const std::filesystem::path& video) {
  std::error_code error;
  if (!is_directory(video, error)) return refuse_further_pages(video);
  for (const auto& entry : std::filesystem::directory_iterator(video, error)) {
    if (is_image_file(entry) && entry.is_regular_file(error)) require_single_picture(entry);
  }
}

}  // namespace oasis::media

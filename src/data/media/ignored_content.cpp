#include "data/media/ignored_content.h"

#include <algorithm>

#include "core/interrupt.h"
#include "data/decoding_room.h"
#include "data/media/image_sequence.h"
#include "media/file_kind.h"
#include "media/image/alpha.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/tiff_directories.h"
#include "oasis/core/error.h"

namespace oasis::data {
namespace {

bool is_transparent(const std::filesystem::path& file) try {
  throw_if_interrupted();
  const bool is_image = media::is_image_file(file);
  if (is_image && !media::read_picture_header(file).may_have_alpha) return false;
  const DecodingRoom room(file);
  return is_image ? media::read_image(file).has_alpha : media::has_transparent_frame(file.string());
} catch (const Error& error) {
  if (error.code() != ExitCode::unreadable_input) throw;
  return false;
}

}  // namespace

IgnoredContent find_ignored_content(const std::filesystem::path& clip) {
  std::error_code error;
  return {is_directory(clip, error) ? std::ranges::any_of(images_of(clip), is_transparent)
                                    : is_transparent(clip),
          !media::describe_unread_pages(clip).empty()};
}

}  // namespace oasis::data

#include "oasis/media/video_reader.h"

#include <fmt/format.h>

#include "media/image/image_folder_reader.h"
#include "media/color/color_conversion.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "media/image/photo_reader.h"
#include "media/image/tiff_directories.h"
#include "media/decode/stream_reader.h"

namespace oasis::media {

std::unique_ptr<VideoReader> VideoReader::open(const std::filesystem::path& path,
                                               const ReaderOptions& options) {
  const auto with_page_warning = [&](std::unique_ptr<VideoReader> reader) {
    const std::string pages = options.quiet ? "" : describe_unread_pages(path);
    if (!pages.empty()) reader->warn(pages);
    return reader;
  };
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) {
    return with_page_warning(std::make_unique<ImageFolderReader>(path, options));
  }
  // Addresses such as https://... are left to FFmpeg.
  const bool is_address = path == "-" || path.string().find(":/") != std::string::npos;
  if (!is_address && !std::filesystem::exists(path, error)) {
    throw Error(ExitCode::unreadable_input, fmt::format("{} does not exist", path.string()));
  }
  try {
    return with_page_warning(std::make_unique<StreamReader>(path.string(), options));
  } catch (const Error& failure) {
    const bool unread = failure.code() == ExitCode::unreadable_input && !is_address;
    const std::string known = unread ? explain_unread(path) : "";
    if (known.empty()) throw;
    throw Error(failure.code(), known);
  }
}

bool VideoReader::next_bytes(Frame& frame, std::uint8_t* rgb) {
  if (!next(frame)) return false;
  to_rgb_bytes(frame, rgb);
  return true;
}

void VideoReader::warn(const std::string& message) {
  if (!quiet_) log::warn("{}", message);
  warnings_.push_back(message);
}

}  // namespace oasis::media

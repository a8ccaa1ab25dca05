#include "oasis/media/video_writer.h"

#include <fmt/format.h>

#include "media/encode/codec_choice.h"
#include "media/encode/file_writer.h"
#include "media/encode/y4m_writer.h"
#include "media/file_kind.h"
#include "media/image/image_writer.h"
#include "media/part_path.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::media {
namespace {

/// Tells of a wrong container or codec before anything is read.
void check_format(const std::filesystem::path& path, const WriterOptions& options) {
  if (is_image_file(path)) {
    throw Error(ExitCode::usage,
                fmt::format("{}: images can only be written as .png or .jpg", path.string()));
  }
  check_codec(options, *container_for(path.string()));
}

}  // namespace

std::shared_ptr<OutputClaim> VideoWriter::claim(const std::filesystem::path& path,
                                                const WriterOptions& options) {
  if (names_y4m(path)) {
    Y4mWriter::check(path, options);
    if (names_output_pipe(path)) return nullptr;
  } else if (names_images(path)) {
    image_codec(path, options);
  } else {
    check_format(path, options);
  }
  return claim_output(path, options,
                      names_picture_folder(path) ? OutputKind::image_folder : OutputKind::file);
}

std::unique_ptr<VideoWriter> VideoWriter::create(const std::filesystem::path& path,
                                                 const WriterOptions& options,
                                                 const VideoInfo& input, int out_width,
                                                 int out_height) {
  if (path.empty() || out_width < 1 || out_height < 1) {
    throw Error(ExitCode::usage, fmt::format("cannot write a video of {}x{} to '{}'", out_width,
                                             out_height, path.string()));
  }
  std::unique_ptr<VideoWriter> writer;
  if (names_y4m(path)) {
    writer = std::make_unique<Y4mWriter>(path, options, input, out_width, out_height);
  } else if (names_images(path)) {
    writer = std::make_unique<ImageWriter>(path, options, input, out_width, out_height);
  } else {
    writer = std::make_unique<FileWriter>(path, options, input, out_width, out_height);
  }
  if (!input.color.scene_data.empty()) {
    writer->warn(fmt::format("{}: the dynamic metadata of {} is lost, and the output is plain {}",
                             path.string(), input.color.scene_data,
                             input.color.transfer == AVCOL_TRC_SMPTE2084 ? "PQ" : "HLG"));
  }
  return writer;
}

void VideoWriter::warn(const std::string& message) {
  log::warn("{}", message);
  warnings_.push_back(message);
}

}  // namespace oasis::media

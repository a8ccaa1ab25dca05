#include "media/image/image_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "media/encode/spatial_metadata.h"
#include "media/file_kind.h"
#include "media/image/image_io.h"
#include "media/result_mark.h"
#include "media/streams/stream_copier.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// Limits the memory of unfinished images, and their number: a resumed job starts at the first of
/// them, and the stabiliser keeps its state only for recent frames.
std::size_t png_threads(int requested, std::int64_t image_bytes) {
  constexpr std::int64_t most_bytes = 1 << 30, most_images = 32;
  const std::int64_t fitting = most_bytes / std::max(image_bytes, most_bytes / most_images);
  return std::max<std::int64_t>(1, std::min<std::int64_t>(requested, fitting));
}

}  // namespace

std::string image_codec(const std::filesystem::path& path, const WriterOptions& options) {
  const std::string usual = is_jpeg_name(path) ? "jpeg" : "png";
  const std::string codec = options.codec.empty() ? usual : options.codec;
  const bool exr = codec == "exr" && !is_written_picture(path);
  if (codec != usual && !exr && !(codec == "png16" && usual == "png")) {
    const char* other = codec == "exr"    ? "write to a folder"
                        : codec == "jpeg" ? "add --photos if the input is a folder of photos"
                                          : "write a .mkv file";
    throw Error(ExitCode::usage,
                fmt::format("codec {} is not supported for frames as images ({}); use {}, or {}",
                            codec, path.string(), usual, other));
  }
  if (exr) {
    const ExrImages tries_options(options);
  } else if (!options.encoder_options.empty()) {
    throw Error(ExitCode::usage, fmt::format("encoder options are for videos and codec exr, not "
                                             "for {}",
                                             codec));
  }
  return codec;
}

ImageWriter::ImageWriter(const std::filesystem::path& path, const WriterOptions& options,
                         const VideoInfo& input, int width, int height)
    : codec_(image_codec(path, options)),
      single_(is_written_picture(path)),
      part_(path, options, single_ ? OutputKind::file : OutputKind::image_folder),
      bit_depth_(codec_ == "png16" || input.bit_depth > 8 || input.color.is_hdr() ? 16 : 8),
      color_(input.color),
      profiles_(options.source),
      crf_(options.crf),
      width_(width),
      height_(height),
      threads_(png_threads(options.threads, std::int64_t{3} * width * height * bit_depth_ / 8)) {
  if (codec_ == "exr") exr_.emplace(options);
  if (codec_ == "jpeg" && color_.is_hdr()) {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: JPEG does not support HDR; write a .png, or add --sdr", path.string()));
  }
  std::error_code error;
  const bool resumable = !single_ && !options.parts.empty();
  // The mark says that the images belong to what else is in the folder of parts.
  const auto mark = options.parts / "images";
  if (!resumable || !std::filesystem::exists(mark)) {
    std::filesystem::remove_all(part_.part(), error);
  }
  if (!single_ && !std::filesystem::is_directory(part_.part()) &&
      !std::filesystem::create_directory(part_.part(), error)) {
    throw Error(
        fmt::format("cannot create the folder {}: {}", part_.part().string(), error.message()));
  }
  if (resumable) take_up_images(options.parts);
  if (input.sample_aspect != Rational{1, 1}) {
    warn(fmt::format(
        "{}: the pixels are not square, which an image cannot record: --fit WxH makes them square",
        path.string()));
  }
  if (exr_ && profiles_.changes_colors()) {
    warn(
        fmt::format("{}: the ICC profile of {} is dropped, so colours will differ; --codec png16 "
                    "keeps it",
                    path.string(), options.source.string()));
  }
  if (options.source.empty() || input.image_folder) return;
  SpatialMetadata spatial(options.source.string(), input, width);
  spatial.drop_all("images cannot hold it; an output named .mkv keeps it");
  for (const std::string& loss : spatial.losses()) warn(fmt::format("{}: {}", path.string(), loss));
  const StreamCopier copier(options.source.string(), input.stream_index, options.range,
                            to_av(input.time_base));
  const std::string losses = copier.losses_without_container("a PNG image");
  if (!losses.empty()) warn(fmt::format("{}: {}", path.string(), losses));
}

std::filesystem::path ImageWriter::image_path(int number) const {
  return part_.part() / fmt::format("{:06d}.{}", number, exr_ ? "exr" : "png");
}

/// Keeps the images up to the first that is missing or incomplete, and marks the folder of parts.
void ImageWriter::take_up_images(const std::filesystem::path& parts) {
  std::error_code error;
  std::filesystem::create_directories(parts, error);
  const auto is_complete = [&](const std::filesystem::path& image) {
    return exr_ ? std::filesystem::exists(image, error) : is_complete_png(image);
  };
  while (is_complete(image_path(kept_ + 1))) ++kept_;
  for (int i = kept_ + 1; std::filesystem::remove(image_path(i), error); ++i) {
  }
  count_ = kept_;
  if (!std::ofstream(parts / "images")) {
    throw Error(fmt::format("cannot write to the folder {}", parts.string()));
  }
}

void ImageWriter::write(const Frame& frame) {
  if (frame.width != width_ || frame.height != height_) {
    throw Error(fmt::format("got a frame of {}x{} for images of {}x{}", frame.width, frame.height,
                            width_, height_));
  }
  ++count_;
  if (single_ && count_ > 1) {
    throw Error(
        ExitCode::usage,
        fmt::format("{} is a single image, but the input has more frames; write to a folder",
                    part_.path().string()));
  }
  if (exr_) return exr_->write(image_path(count_), frame, color_);
  const std::string icc = profiles_.of_frame(frame.pts);
  if (codec_ == "jpeg") return write_jpeg(part_.part(), frame, jpeg_quality(crf_), icc);
  if (single_) return write_png(part_.part(), frame, bit_depth_, color_, icc);
  pending_.push_back(std::async(std::launch::async,
                                prepare_png(image_path(count_), frame, bit_depth_, color_, icc)));
  wait_for_images(threads_ - 1);
}

void ImageWriter::wait_for_images(std::size_t pending) {
  while (pending_.size() > pending) {
    std::future<void> oldest = std::move(pending_.front());
    pending_.pop_front();
    oldest.get();
  }
}

void ImageWriter::finish() {
  if (count_ == 0) throw Error(fmt::format("no frame was written to {}", part_.path().string()));
  wait_for_images(0);
  part_.commit();
}

}  // namespace oasis::media

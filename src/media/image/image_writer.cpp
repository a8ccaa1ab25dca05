#include "media/image/image_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <utility>

#include "media/encode/spatial_metadata.h"
#include "media/file_kind.h"
#include "media/image/image_io.h"
#include "media/image/result_image.h"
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

/// Whether the reader of a folder skips an image, because it is unreadable or has another size.
bool is_skipped_image(const std::filesystem::path& path, const VideoInfo& input) try {
  const Frame frame = read_image(path).frame;
  return frame.width != input.width || frame.height != input.height;
} catch (const Error&) {
  return true;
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
      sample_aspect_(input.sample_aspect),
      profiles_(options.source),
      named_like_(options.named_like),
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
  if (resumable) take_up_images(options, input);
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

std::filesystem::path ImageWriter::image_path(std::size_t index) const {
  const std::string name = named_like_.empty() ? fmt::format("{:06d}", index + 1)
                                               : named_like_.at(index).stem().string();
  return part_.part() / (name + (exr_ ? ".exr" : ".png"));
}

/// Keeps the images up to the first that is missing or incomplete, and marks the folder of parts.
void ImageWriter::take_up_images(const WriterOptions& options, const VideoInfo& input) {
  const std::filesystem::path& parts = options.parts;
  std::error_code error;
  std::filesystem::create_directories(parts, error);
  const auto is_complete = [&](const std::filesystem::path& image) {
    return exr_ ? std::filesystem::exists(image, error) : is_complete_png(image);
  };
  const bool named = !named_like_.empty();
  const std::size_t end = named ? named_like_.size() : SIZE_MAX;
  auto next = static_cast<std::size_t>(named && options.range ? options.range->begin : 0);
  for (; next < end; ++next) {
    if (is_complete(image_path(next))) {
      ++kept_;
    } else if (!named || !is_skipped_image(named_like_[next], input)) {
      break;
    }
  }
  while (next < end && std::filesystem::remove(image_path(next), error)) ++next;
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
  const bool named = !named_like_.empty();
  const auto index = static_cast<std::size_t>(named ? frame.pts : count_ - 1);
  const std::filesystem::path path = single_ ? part_.part() : image_path(index);
  const std::string tag = named ? name_tag(path) : "";
  if (exr_) return exr_->write(path, frame, color_, sample_aspect_, tag);
  PhotoFormat format = codec_ == "jpeg" ? PhotoFormat{.jpeg = true, .quality = jpeg_quality(crf_)}
                                        : png_format(bit_depth_, color_);
  format.icc = profiles_.of_frame(frame.pts);
  format.sample_aspect = sample_aspect_;
  if (named) format.chunks.emplace_back("tEXt", std::string("Comment") + '\0' + tag);
  if (single_) return prepare_image(path, frame, format)();
  pending_.push_back(std::async(std::launch::async, prepare_image(path, frame, format)));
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

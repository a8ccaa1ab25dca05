#include "media/image/image_folder_reader.h"

#include <regex>
#include <utility>

#include <fmt/format.h>

#include "core/short_list.h"
#include "media/image/alpha_scan.h"
#include "media/image/image_header.h"
#include "media/image/image_io.h"
#include "media/image/photo_folder.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// The last number in a name without its extension; -1: there is none, or it is too long.
long long number_in(const std::filesystem::path& path) {
  const std::vector<std::string> numbers = split_name(path).numbers;
  return numbers.empty() || numbers.back().size() > 17 ? -1 : std::stoll(numbers.back());
}

/// The one filter that folders take. Their frames stay RGB, and the writer converts them.
void apply_format_filter(const std::filesystem::path& folder, const std::string& filter,
                         VideoInfo& info) {
  std::smatch format;
  if (!std::regex_match(filter, format, std::regex("format=(yuv420p(10(le)?)?|rgb24)"))) {
    throw Error(ExitCode::usage, fmt::format("{} is a folder: filters need a video file, except "
                                             "format=rgb24, format=yuv420p and format=yuv420p10le",
                                             folder.string()));
  }
  info.layout = format[1] == "rgb24" ? PixelLayout::rgb : PixelLayout::yuv420;
  info.bit_depth = format[2].matched ? 10 : 8;
}

}  // namespace

ImageFolderReader::ImageFolderReader(const std::filesystem::path& folder,
                                     const ReaderOptions& options)
    : folder_(folder), files_(pictures_in(folder)) {
  quiet_ = options.quiet;
  describe(options);
  if (!options.filter.empty()) apply_format_filter(folder, options.filter, info_);
  report_gaps();
}

void ImageFolderReader::describe(const ReaderOptions& options) {
  const Image first = read_image(files_.front());
  info_.width = first.frame.width;
  info_.height = first.frame.height;
  info_.bit_depth = first.bit_depth;
  info_.layout = first.gray ? PixelLayout::gray : PixelLayout::rgb;
  info_.color.matrix = 0;
  info_.color.full_range = true;
  info_.frame_rate = options.folder_frame_rate;
  info_.time_base = {options.folder_frame_rate.den, options.folder_frame_rate.num};
  info_.frame_count = static_cast<std::int64_t>(files_.size());
  info_.duration_seconds = static_cast<double>(files_.size()) / info_.frame_rate.value();
  info_.sample_aspect = read_picture_header(files_.front()).upright_aspect();
  info_.has_alpha = first.has_alpha;
  info_.image_folder = true;
  info_.codec_name = "images";
  info_.pixel_format = first.bit_depth > 8 ? "rgb48" : "rgb24";
  if (options.filter.empty()) {
    judge_alpha(options, first.frame.alpha);
  } else {  // Every filter that a folder takes drops the alpha channel.
    info_.filters = options.filter;
  }
  if (first.has_alpha && options.transparency == Transparency::ignore) {
    warn(fmt::format("{} has transparency, which is dropped", folder_.string()));
  }
}

std::optional<std::vector<float>> ImageFolderReader::alpha_of(
    const std::filesystem::path& file) const try {
  return read_image(file).frame.alpha;
} catch (const Error&) {
  return std::nullopt;  // `next` reports the image when it gets there.
}

void ImageFolderReader::judge_alpha(const ReaderOptions& options, const std::vector<float>& first) {
  const auto read_later = [&] {
    ClipAlpha::Planes planes;
    for (const auto& file : {files_[files_.size() / 2], files_.back()}) {
      if (auto alpha = alpha_of(file)) planes.push_back(std::move(*alpha));
    }
    return planes;
  };
  const auto scan = [&] {
    auto file = files_.begin();
    return options.scans_alpha && scan_for_visible_pixel(folder_, info_.frame_count, [&] {
             std::optional<std::vector<float>> alpha;
             while (!alpha && file != files_.end()) alpha = alpha_of(*file++);
             return alpha;
           });
  };
  alpha_ = ClipAlpha(options.transparency, first, read_later, scan);
  info_.unused_alpha = alpha_.is_unused();
}

void ImageFolderReader::report_gaps() {
  std::vector<std::string> gaps;
  for (std::size_t i = 1; i < files_.size(); ++i) {
    const long long before = number_in(files_[i - 1]), after = number_in(files_[i]);
    if (before < 0 || after <= before + 1) continue;
    gaps.push_back(after == before + 2 ? fmt::format("{}", before + 1)
                                       : fmt::format("{} to {}", before + 1, after - 1));
  }
  if (gaps.empty()) return;
  warn(
      fmt::format("{}: image numbers are missing ({}); the remaining images are treated as "
                  "consecutive frames",
                  folder_.string(), short_list(gaps, 5)));
}

bool ImageFolderReader::next(Frame& frame) {
  while (position_ < files_.size()) {
    const std::filesystem::path& file = files_[position_];
    try {
      Image image = read_image(file);
      if (image.frame.width != info_.width || image.frame.height != info_.height) {
        throw Error(ExitCode::unreadable_input,
                    fmt::format("{} is {}x{}, the images before it are {}x{}", file.string(),
                                image.frame.width, image.frame.height, info_.width, info_.height));
      }
      frame = std::move(image.frame);
      const bool composited = alpha_.apply(frame, image.alpha_kind);
      if (composited && !quiet_ && !std::exchange(told_of_compositing_, true)) {
        log_compositing(folder_.string());
      }
      frame.pts = static_cast<std::int64_t>(position_++);
      frame.duration = 1;
      return true;
    } catch (const Error& error) {
      ++position_;
      damaged_ = true;
      warn(fmt::format("{}; skipping the image", error.what()));
    }
  }
  return false;
}

bool ImageFolderReader::skip(Frame& frame) {
  if (position_ >= files_.size()) return false;
  frame.pts = static_cast<std::int64_t>(position_++);
  frame.duration = 1;
  return true;
}

}  // namespace oasis::media

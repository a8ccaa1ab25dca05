#include "media/image/image_io.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>
#include <utility>

#include "media/color/hdr_metadata.h"
#include "media/color/icc_profile.h"
#include "media/image/alpha.h"
#include "media/image/image_bytes.h"
#include "media/image/image_header.h"
#include "media/image/photo_reader.h"
#include "media/image/photo_writer.h"
#include "media/image/result_image.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

/// A JPEG's pixels as its own library decodes them, which measurements elsewhere are made on; empty
/// for other files.
cv::Mat read_jpeg(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  if (file.get() != 0xff || file.peek() != 0xd8) return {};
  file.seekg(0);
  return decode_jpeg({std::istreambuf_iterator<char>(file), {}});
}

Image read_by_ffmpeg(const std::filesystem::path& path, AlphaKind alpha_kind) {
  Photo photo = read_photo(path, /*as_frame=*/true);
  if (photo.damaged) {
    throw Error(ExitCode::unreadable_input, fmt::format("the image {} is damaged", path.string()));
  }
  const bool has_alpha = photo.alpha.width > 0 && alpha_kind != AlphaKind::none;
  if (has_alpha) photo.picture.alpha.assign(photo.alpha.plane(0), photo.alpha.plane(1));
  return {std::move(photo.picture), photo.bit_depth, photo.gray, has_alpha, alpha_kind};
}

}  // namespace

Image read_image(const std::filesystem::path& path) {
  const PictureHeader header = read_picture_header(path);
  const std::string oversized = explain_oversized(path, header);
  if (!oversized.empty()) throw Error(ExitCode::unreadable_input, oversized);
  const bool upright = header.orientation.identity();
  const cv::Mat pixels = upright ? read_jpeg(path) : cv::Mat();
  if (pixels.empty()) return read_by_ffmpeg(path, header.alpha_kind);
  Image image;
  image.gray = pixels.channels() == 1;
  image.frame.resize(pixels.cols, pixels.rows);
  cv::Mat values;
  cv::divide(pixels, cv::Scalar::all(255), values, 1, CV_32F);
  for (int channel = 0; channel < 3; ++channel) {
    cv::Mat plane(pixels.rows, pixels.cols, CV_32F, image.frame.plane(channel));
    cv::extractChannel(values, plane, image.gray ? 0 : 2 - channel);  // stored as B, G, R
  }
  return image;
}

Frame read_on_black(const std::filesystem::path& path) {
  Image image = read_image(path);
  ClipAlpha(Transparency::on_black, image.frame.alpha).apply(image.frame, image.alpha_kind);
  return std::move(image.frame);
}

int jpeg_quality(int crf) { return crf < 0 ? 95 : 100 - crf; }

void write_jpeg(const std::filesystem::path& path, const Frame& frame, int quality,
                const std::string& icc) {
  prepare_image(path, frame, {.jpeg = true, .quality = quality, .icc = icc})();
}

void write_png(const std::filesystem::path& path, const Frame& frame, int bit_depth,
               const ColorInfo& color, const std::string& icc) {
  prepare_image(path, frame, png_format(bit_depth, color, icc))();
}

PhotoFormat png_format(int bit_depth, const ColorInfo& color, const std::string& icc) {
  PhotoFormat format{.bit_depth = bit_depth > 8 ? 16 : 8,
                     .icc = icc,
                     .chunks = {png_signature()},
                     .all_filters = true};
  write_hdr_metadata(color, format.chunks);
  return format;
}

std::function<void()> prepare_image(const std::filesystem::path& path, const Frame& frame,
                                    PhotoFormat format) {
  format.width = frame.width;
  format.height = frame.height;
  format.gray = is_gray_profile(format.icc);
  format.alpha = !format.jpeg && !frame.alpha.empty();
  const auto view = [&](const float* plane) {
    return cv::Mat(frame.height, frame.width, CV_32F, const_cast<float*>(plane));
  };
  std::vector<cv::Mat> planes{view(frame.plane(0)), view(frame.plane(1)), view(frame.plane(2))};
  if (format.gray) planes = {cv::Mat((planes[0] + planes[1] + planes[2]) / 3)};
  if (format.alpha) planes.push_back(view(frame.alpha.data()));
  cv::Mat pixels;
  cv::merge(planes, pixels);
  const bool deep = format.bit_depth > 8;
  pixels.convertTo(pixels, deep ? CV_16U : CV_8U, deep ? 65535 : 255);
  return [path, format, pixels] {
    try {
      const auto writer = PhotoWriter::create(path, format);
      writer->write(pixels.data, pixels.rows);
      writer->finish();
    } catch (const Error&) {
      if (format.jpeg) throw;
      throw Error(fmt::format("cannot write {}: no space, or the folder is missing or not writable",
                              path.string()));
    }
  };
}

}  // namespace oasis::media

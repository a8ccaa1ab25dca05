#include "media/image/image_bytes.h"

#include <fmt/format.h>
#include <png.h>
#include <turbojpeg.h>

#include <algorithm>
#include <memory>
#include <string>

#include "core/files/write_file.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

struct CloseCodec {
  void operator()(void* codec) const { tjDestroy(codec); }
};
using CodecOfJpeg = std::unique_ptr<void, CloseCodec>;

[[noreturn]] void cannot_encode(const cv::Mat& frame, const std::string& reason) {
  throw Error(
      fmt::format("an image of {}x{} cannot be encoded: {}", frame.cols, frame.rows, reason));
}

}  // namespace

std::vector<std::uint8_t> png_bytes(const cv::Mat& frame) {
  png_image image{};
  image.version = PNG_IMAGE_VERSION;
  image.width = static_cast<png_uint_32>(frame.cols);
  image.height = static_cast<png_uint_32>(frame.rows);
  image.format = frame.channels() == 1 ? PNG_FORMAT_GRAY : PNG_FORMAT_BGR;
  png_alloc_size_t size = PNG_IMAGE_PNG_SIZE_MAX(image);
  std::vector<std::uint8_t> bytes(size);
  const auto stride = static_cast<png_int_32>(frame.step);
  if (png_image_write_to_memory(&image, bytes.data(), &size, 0, frame.data, stride, nullptr) == 0) {
    cannot_encode(frame, image.message);
  }
  bytes.resize(size);
  return bytes;
}

std::vector<std::uint8_t> jpeg_bytes(const cv::Mat& frame, int quality) {
  const CodecOfJpeg codec(tjInitCompress());
  const int colours = frame.channels() == 1 ? TJSAMP_GRAY : TJSAMP_420;
  std::vector<std::uint8_t> bytes(tjBufSize(frame.cols, frame.rows, colours));
  unsigned char* to = bytes.data();
  unsigned long size = bytes.size();
  if (tjCompress2(codec.get(), frame.data, frame.cols, static_cast<int>(frame.step), frame.rows,
                  frame.channels() == 1 ? TJPF_GRAY : TJPF_BGR, &to, &size, colours,
                  std::clamp(quality, 1, 100), TJFLAG_ACCURATEDCT | TJFLAG_NOREALLOC) != 0) {
    cannot_encode(frame, tjGetErrorStr2(codec.get()));
  }
  bytes.resize(size);
  return bytes;
}

cv::Mat decode_jpeg(const std::vector<std::uint8_t>& bytes) {
  const CodecOfJpeg codec(tjInitDecompress());
  int width = 0, height = 0, shared = 0, space = 0;
  if (tjDecompressHeader3(codec.get(), bytes.data(), bytes.size(), &width, &height, &shared,
                          &space) != 0 ||
      space == TJCS_CMYK || space == TJCS_YCCK) {
    return {};
  }
  const bool gray = space == TJCS_GRAY;
  cv::Mat frame(height, width, gray ? CV_8UC1 : CV_8UC3);
  const int failed =
      tjDecompress2(codec.get(), bytes.data(), bytes.size(), frame.data, width,
                    static_cast<int>(frame.step), height, gray ? TJPF_GRAY : TJPF_BGR, 0);
  return failed != 0 ? cv::Mat() : frame;
}

void write_png(const std::filesystem::path& path, const cv::Mat& frame) {
  const std::vector<std::uint8_t> bytes = png_bytes(frame);
  WholeFile file(path);
  file.write(bytes.data(), bytes.size());
  file.finish();
}

}  // namespace oasis::media

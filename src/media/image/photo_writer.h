#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "media/image/print_resolution.h"

namespace oasis::media {

/// The maximum width and height, in pixels, that the JPEG library writes.
inline constexpr int kLargestJpeg = 65500;

/// PNG chunks as (type, data) pairs.
using PngChunks = std::vector<std::pair<std::string, std::string>>;

/// The file format, pixel format and metadata of an output photo.
struct PhotoFormat {
  bool jpeg = false;  ///< else PNG
  int width = 0;
  int height = 0;
  bool gray = false;
  bool alpha = false;    ///< PNG only
  int bit_depth = 8;     ///< 8 or, PNG only, 16
  int quality = 95;      ///< of JPEG, 0 to 100
  int chroma_width = 1;  ///< JPEG: pixels that share a sample of colour, 1 or 2
  int chroma_height = 1;
  std::string icc = {};      ///< colour profile; empty: none
  std::string exif = {};     ///< a TIFF structure; empty: none
  PngChunks chunks = {};     ///< PNG: further ones, behind the header
  bool all_filters = false;  ///< PNG: the best for each row; slower
  PrintResolution resolution = {};

  int channels() const { return (gray ? 1 : 3) + (alpha ? 1 : 0); }
};

/// Writes a photo row by row, so that it is never in memory as a whole.
class PhotoWriter {
 public:
  /// The file's format is `format.jpeg`, whatever its name. Throws `Error`: `usage` for a size that
  /// the format cannot hold, `failed` if the file cannot be written.
  static std::unique_ptr<PhotoWriter> create(const std::filesystem::path& path,
                                             const PhotoFormat& format);
  virtual ~PhotoWriter() = default;

  /// The next `count` rows from the top: samples `[count, width, channels]`, red first and alpha
  /// last, of one byte each or, for 16 bits, two in the host's order.
  virtual void write(const void* rows, int count) = 0;

  /// Once, after the last row.
  virtual void finish() = 0;
};

}  // namespace oasis::media

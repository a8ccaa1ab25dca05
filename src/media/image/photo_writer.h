#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "media/image/print_resolution.h"
#include "oasis/media/rational.h"

namespace oasis::media {

/// The maximum width and height, in pixels, that the JPEG library writes.
inline constexpr int kLargestJpeg = 65500;

/// PNG chunks as (type, data) pairs.
using PngChunks = std::vector<std::pair<std::string, std::string>>;

/// The file format, pixel format and metadata of an output photo.
struct PhotoFormat {
  bool jpeg = false;  ///< false selects PNG
  int width = 0;
  int height = 0;
  bool gray = false;
  bool alpha = false;    ///< PNG only
  int bit_depth = 8;     ///< 8, or 16 for PNG only
  int quality = 95;      ///< JPEG only: 0 to 100
  int chroma_width = 1;  ///< JPEG only: the chroma subsampling factor, 1 or 2
  int chroma_height = 1;
  std::string icc = {};      ///< colour profile; empty: none
  std::string exif = {};     ///< a TIFF structure; empty: none
  PngChunks chunks = {};     ///< PNG only: extra chunks to write after the header
  bool all_filters = false;  ///< PNG only: picks the best filter for each row, which is slower
  PrintResolution resolution = {};
  Rational sample_aspect = {1, 1};  ///< written only if no `resolution` is stated

  int channels() const { return (gray ? 1 : 3) + (alpha ? 1 : 0); }
};

/// Writes a photo row by row, so that it is never in memory as a whole.
class PhotoWriter {
 public:
  /// `format.jpeg` selects the file format, regardless of the extension. Throws `Error`: `usage`
  /// for a size that the format cannot hold, `failed` if the file cannot be written.
  static std::unique_ptr<PhotoWriter> create(const std::filesystem::path& path,
                                             const PhotoFormat& format);
  virtual ~PhotoWriter() = default;

  /// Writes the next `count` rows, top to bottom. `rows` is `[count, width, channels]` in RGB(A)
  /// order, with 8-bit samples or native-endian 16-bit samples.
  virtual void write(const void* rows, int count) = 0;

  /// Completes the file. Call it once, after the last row.
  virtual void finish() = 0;
};

}  // namespace oasis::media

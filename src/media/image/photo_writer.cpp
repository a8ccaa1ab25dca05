#include "media/image/photo_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cmath>
#include <csetjmp>
#include <cstdint>
#include <cstdio>  // before jpeglib.h, which needs it
#include <cstring>
#include <new>

#include <jpeglib.h>
#include <png.h>
#include <zlib.h>

#include "media/image/exif.h"
#include "oasis/core/error.h"

namespace oasis::media {
namespace {

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using FileHandle = std::unique_ptr<std::FILE, CloseFile>;

/// An output file with setjmp/longjmp error handling for libpng and libjpeg.
class Output {
 public:
  explicit Output(const std::filesystem::path& path)
      : path_(path), file_(std::fopen(path.c_str(), "wb")) {
    if (!file_) fail(std::strerror(errno));
  }

  std::FILE* file() const { return file_.get(); }

  /// Runs `calls`, and throws `Error` if it calls `leave`. `calls` must not hold objects with
  /// destructors, because longjmp skips them.
  template <typename F>
  void guarded(F&& calls) {
    if (setjmp(way_back_) != 0) fail(message_);
    calls();
  }

  [[noreturn]] void leave(const char* message) {
    std::snprintf(message_, sizeof message_, "%s", message);
    std::longjmp(way_back_, 1);
  }

  void close() {
    if (std::fclose(file_.release()) != 0) fail(std::strerror(errno));
  }

 private:
  [[noreturn]] void fail(const char* reason) const {
    throw Error(fmt::format("cannot write {}: {}; is the disk full?", path_.string(), reason));
  }

  std::filesystem::path path_;
  FileHandle file_;
  std::jmp_buf way_back_{};
  char message_[256] = {};
};

/// The contents of PNG's iCCP chunk: a name, the compression method, and the deflated profile.
std::string profile_chunk(const std::string& profile) {
  uLongf size = compressBound(profile.size());
  std::string deflated(size, '\0');
  if (compress(reinterpret_cast<Bytef*>(deflated.data()), &size,
               reinterpret_cast<const Bytef*>(profile.data()), profile.size()) != Z_OK) {
    throw std::bad_alloc();
  }
  return std::string("ICC profile").append(2, '\0').append(deflated, 0, size);
}

// The writers' public constructors delegate to private ones, so that the destructor runs even if
// writing the header throws.
class PngPhoto final : public PhotoWriter {
 public:
  PngPhoto(const std::filesystem::path& path, const PhotoFormat& format) : PngPhoto(path) {
    row_bytes_ = static_cast<std::size_t>(format.width) * format.channels() * format.bit_depth / 8;
    // Write the profile as a raw chunk: libpng would put it before `format.chunks`, but OASIS's
    // signature chunk has to come first.
    PngChunks chunks = format.chunks;
    if (!format.icc.empty()) chunks.emplace_back("iCCP", profile_chunk(format.icc));
    output_.guarded([&] { write_header(format, chunks); });
  }
  ~PngPhoto() override { png_destroy_write_struct(&png_, &info_); }

  void write(const void* rows, int count) override {
    output_.guarded([&] {
      const auto* row = static_cast<const png_byte*>(rows);
      for (int i = 0; i < count; ++i) png_write_row(png_, row + i * row_bytes_);
    });
  }

  void finish() override {
    output_.guarded([&] { png_write_end(png_, nullptr); });
    output_.close();
  }

 private:
  explicit PngPhoto(const std::filesystem::path& path)
      : output_(path),
        png_(png_create_write_struct(PNG_LIBPNG_VER_STRING, &output_, on_error, on_warning)),
        info_(png_create_info_struct(png_)) {}

  static void on_error(png_structp png, png_const_charp message) {
    static_cast<Output*>(png_get_error_ptr(png))->leave(message);
  }
  static void on_warning(png_structp /*png*/, png_const_charp /*message*/) {}

  void write_header(const PhotoFormat& format, const PngChunks& chunks) {
    constexpr int level = 3;  // higher zlib levels are slow and gain little
    png_init_io(png_, output_.file());
    png_set_user_limits(png_, PNG_UINT_31_MAX, PNG_UINT_31_MAX);
    png_set_compression_level(png_, level);
    if (format.all_filters) {
      png_set_compression_strategy(png_, Z_DEFAULT_STRATEGY);
    } else {
      png_set_filter(png_, PNG_FILTER_TYPE_BASE, PNG_FILTER_SUB);
    }
    const int color = (format.gray ? PNG_COLOR_TYPE_GRAY : PNG_COLOR_TYPE_RGB) |
                      (format.alpha ? PNG_COLOR_MASK_ALPHA : 0);
    png_set_IHDR(png_, info_, static_cast<png_uint_32>(format.width),
                 static_cast<png_uint_32>(format.height), format.bit_depth, color,
                 PNG_INTERLACE_NONE, PNG_COMPRESSION_TYPE_DEFAULT, PNG_FILTER_TYPE_DEFAULT);
    if (!format.exif.empty()) {
      auto* exif = reinterpret_cast<png_bytep>(const_cast<char*>(format.exif.data()));
      png_set_eXIf_1(png_, info_, static_cast<png_uint_32>(format.exif.size()), exif);
    }
    if (format.resolution.is_stated()) {
      const auto per_metre = [](double per_inch) {
        return static_cast<png_uint_32>(std::lround(per_inch * kInchesPerMetre));
      };
      png_set_pHYs(png_, info_, per_metre(format.resolution.x), per_metre(format.resolution.y),
                   PNG_RESOLUTION_METER);
    } else if (const Rational aspect = format.sample_aspect; aspect.num != aspect.den) {
      // The terms are in the order in which FFmpeg reads and writes them.
      png_set_pHYs(png_, info_, static_cast<png_uint_32>(aspect.num),
                   static_cast<png_uint_32>(aspect.den), PNG_RESOLUTION_UNKNOWN);
    }
    png_write_info_before_PLTE(png_, info_);
    for (const auto& [type, contents] : chunks) {
      png_write_chunk(png_, reinterpret_cast<png_const_bytep>(type.data()),
                      reinterpret_cast<png_const_bytep>(contents.data()), contents.size());
    }
    png_write_info(png_, info_);
    if (format.bit_depth > 8 && std::endian::native == std::endian::little) png_set_swap(png_);
  }

  Output output_;
  std::size_t row_bytes_ = 0;
  png_structp png_;
  png_infop info_;
};

class JpegPhoto final : public PhotoWriter {
 public:
  JpegPhoto(const std::filesystem::path& path, const PhotoFormat& format) : JpegPhoto(path) {
    row_bytes_ = static_cast<std::size_t>(format.width) * format.channels();
    output_.guarded([&] { write_header(format); });
  }
  ~JpegPhoto() override { jpeg_destroy_compress(&jpeg_); }

  void write(const void* rows, int count) override {
    output_.guarded([&] {
      auto* row = static_cast<JSAMPROW>(const_cast<void*>(rows));
      for (int i = 0; i < count; ++i, row += row_bytes_) jpeg_write_scanlines(&jpeg_, &row, 1);
    });
  }

  void finish() override {
    output_.guarded([&] { jpeg_finish_compress(&jpeg_); });
    output_.close();
  }

 private:
  explicit JpegPhoto(const std::filesystem::path& path) : output_(path) {
    jpeg_.err = jpeg_std_error(&errors_);
    jpeg_.client_data = &output_;
    errors_.error_exit = on_error;
    errors_.output_message = [](j_common_ptr) {};
  }

  static void on_error(j_common_ptr jpeg) {
    char message[JMSG_LENGTH_MAX];
    jpeg->err->format_message(jpeg, message);
    static_cast<Output*>(jpeg->client_data)->leave(message);
  }

  void write_header(const PhotoFormat& format) {
    jpeg_create_compress(&jpeg_);
    jpeg_stdio_dest(&jpeg_, output_.file());
    jpeg_.image_width = static_cast<JDIMENSION>(format.width);
    jpeg_.image_height = static_cast<JDIMENSION>(format.height);
    jpeg_.input_components = format.channels();
    jpeg_.in_color_space = format.gray ? JCS_GRAYSCALE : JCS_RGB;
    jpeg_set_defaults(&jpeg_);
    jpeg_set_quality(&jpeg_, format.quality, TRUE);
    jpeg_.comp_info[0].h_samp_factor = format.gray ? 1 : format.chroma_width;
    jpeg_.comp_info[0].v_samp_factor = format.gray ? 1 : format.chroma_height;
    if (format.resolution.is_stated()) {
      jpeg_.density_unit = 1;  // per inch
      jpeg_.X_density = static_cast<UINT16>(std::lround(format.resolution.x));
      jpeg_.Y_density = static_cast<UINT16>(std::lround(format.resolution.y));
    } else if (std::max(format.sample_aspect.num, format.sample_aspect.den) <= UINT16_MAX) {
      jpeg_.X_density = static_cast<UINT16>(format.sample_aspect.num);
      jpeg_.Y_density = static_cast<UINT16>(format.sample_aspect.den);
    }
    jpeg_start_compress(&jpeg_, TRUE);
    const std::size_t exif = 6 + format.exif.size();
    if (!format.exif.empty() && format.exif.size() <= kLargestJpegExif) {
      jpeg_write_m_header(&jpeg_, JPEG_APP0 + 1, static_cast<unsigned>(exif));
      for (const char byte : {'E', 'x', 'i', 'f', '\0', '\0'}) jpeg_write_m_byte(&jpeg_, byte);
      for (const char byte : format.exif) {
        jpeg_write_m_byte(&jpeg_, static_cast<unsigned char>(byte));
      }
    }
    if (!format.icc.empty()) {
      jpeg_write_icc_profile(&jpeg_, reinterpret_cast<const JOCTET*>(format.icc.data()),
                             static_cast<unsigned>(format.icc.size()));
    }
  }

  Output output_;
  std::size_t row_bytes_ = 0;
  jpeg_error_mgr errors_{};
  jpeg_compress_struct jpeg_{};
};

}  // namespace

std::unique_ptr<PhotoWriter> PhotoWriter::create(const std::filesystem::path& path,
                                                 const PhotoFormat& format) {
  if (!format.jpeg) return std::make_unique<PngPhoto>(path, format);
  if (format.width > kLargestJpeg || format.height > kLargestJpeg) {
    throw Error(
        ExitCode::usage,
        fmt::format("JPEG holds at most {0}x{0} pixels, not {1}x{2}: choose a smaller size, "
                    "or a name that ends in .png",
                    kLargestJpeg, format.width, format.height));
  }
  return std::make_unique<JpegPhoto>(path, format);
}

}  // namespace oasis::media

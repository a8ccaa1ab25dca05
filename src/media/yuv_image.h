#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

struct AVFrame;

/// YUV 4:2:0 of 8 or 10 bits, as decoders deliver it and encoders take it.
namespace oasis::media {

struct Frame;

struct YuvLayout {
  int width = 0;
  int height = 0;
  int depth = 8;   ///< 8, or 10 in 16-bit words
  int matrix = 1;  ///< an ITU-T H.273 matrix code that `luma_weights` supports
  bool full_range = false;
  int chroma_location = 0;   ///< as `AVChromaLocation`
  bool semi_planar = false;  ///< NV12 and P010: U and V alternate in the second plane

  int chroma_width() const { return (width + 1) / 2; }
  int chroma_height() const { return (height + 1) / 2; }
  int sample_bytes() const { return depth > 8 ? 2 : 1; }
  /// Unused low bits of a sample: P010 has its values in the high bits.
  int shift() const { return semi_planar && depth > 8 ? 16 - depth : 0; }
  /// The number of samples in all planes, without padding.
  std::int64_t samples() const {
    return std::int64_t{width} * height + std::int64_t{2} * chroma_width() * chroma_height();
  }
  std::int64_t bytes() const { return samples() * sample_bytes(); }

  bool operator==(const YuvLayout&) const = default;
};

/// Readable bytes that encoders need after the last plane.
inline constexpr std::int64_t kYuvPadding = 64;

/// A view of an image's planes that shares ownership of them.
struct YuvImage {
  YuvLayout layout;
  std::array<const std::uint8_t*, 3> planes = {};  ///< the third is null if semi-planar
  std::array<int, 3> strides = {};                 ///< in bytes
  std::shared_ptr<const void> owner = {};
};

/// The layout of a frame with complete colour tags. None for other pixel formats and matrices,
/// and below 32 pixels a side: such frames are converted by `ColorConverter`.
std::optional<YuvLayout> yuv_layout_of(const AVFrame& frame);

/// Returns a reference to the planes of `frame`, or nullopt if `yuv_layout_of` does not support it.
std::optional<YuvImage> yuv_image_of(const AVFrame& frame);

/// Converts a rectangle of an image from `yuv_image_of` to RGB. `left` and `top` must be even. Only
/// the four pixels next to a cut edge differ from a conversion of the whole image.
void convert_region(const YuvImage& image, int left, int top, int width, int height, Frame& rgb);

/// Copies the planes to `packed`, which holds `layout.bytes()` bytes, contiguously and without
/// padding.
void pack_planes(const YuvImage& image, void* packed);

/// Returns a view of the planes in `packed`, which are laid out as `pack_planes` writes them.
YuvImage packed_image(const YuvLayout& layout, const void* packed,
                      std::shared_ptr<const void> owner);

/// Makes the empty `frame` a read-only reference to a `packed_image`, which must be followed by
/// `kYuvPadding` bytes. The image's memory lives until FFmpeg drops its last reference.
void lend_planes(const YuvImage& image, AVFrame& frame);

}  // namespace oasis::media

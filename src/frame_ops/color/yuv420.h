#pragma once

#include <ATen/core/Tensor.h>

/// Conversion between YUV 4:2:0 and float RGB on any device: one kernel launch on CUDA, queued on
/// the current stream without a wait, and one pass on the CPU. Results are within one code value of
/// `media::ColorConverter`: Catmull-Rom chroma resampling, one rounding to nearest, no dithering.
namespace oasis::frame_ops {

struct YuvFormat {
  int matrix = 1;  ///< ITU-T H.273, as `AVColorSpace`
  bool full_range = false;
  int depth = 8;            ///< 8 to 12 bits
  int chroma_location = 0;  ///< as `AVChromaLocation`; unspecified (0) means left
};

/// Views of the three planes on one device: `y` is `[H, W]`, `u` and `v` are
/// `[(H + 1) / 2, (W + 1) / 2]`. Samples are `kByte` at a depth of 8, and otherwise `kShort` or
/// `kUInt16` with the value in the low bits. Any row stride is allowed, and `u` and `v` may also
/// have any column stride (2 for NV12).
struct YuvPlanes {
  at::Tensor y, u, v;
};

/// Returns whether the functions below support `format`. The supported matrices are BT.709, FCC,
/// BT.601, SMPTE 240M and BT.2020 with non-constant luminance.
bool is_convertible(const YuvFormat& format);

/// Returns contiguous float32 RGB `[3, H, W]` on the device of the planes; white is 1, and values
/// are not clamped. Throws `oasis::Error` for an unsupported format, or planes that do not match
/// it.
at::Tensor yuv_to_rgb(const YuvPlanes& planes, const YuvFormat& format);

/// Fills `planes` from floating-point RGB `[3, H, W]` on the same device. Samples are clamped to
/// the range of the bit depth, and NaN becomes 0. RGB is copied first unless it is float32 with a
/// column stride of 1. Throws like `yuv_to_rgb`.
void rgb_to_yuv(const at::Tensor& rgb, const YuvFormat& format, const YuvPlanes& planes);

}  // namespace oasis::frame_ops

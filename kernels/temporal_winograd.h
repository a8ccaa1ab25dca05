#pragma once

#include <cstdint>

#include "kernels/element.h"

/// The transforms of Winograd F(4,3) along time (Lavin and Gray, arXiv 1509.09308), fused with the
/// rest of a residual block of Wan2.1's VAE. The input transform turns six frames into six planes.
/// The 2-D convolution of each plane is called a product, and the output transform turns the six
/// products into four frames. Arithmetic is fp32, rounded once.
///
/// Frames are `[frames, pixels, channels]`. Frames, gains and biases have the 16-bit type
/// `element`. All functions throw std::runtime_error unless channels are a multiple of 8 up to 768
/// and all arrays are 16-byte aligned.
namespace oasis::kernels {

constexpr int kWinogradFrames = 4;
constexpr int kWinogradPlanes = 6;

/// Six transformed inputs (planes) or their convolutions (products), each `[pixels, channels]` in
/// fp16.
struct WinogradPlanes {
  void* plane[kWinogradPlanes];
  std::int64_t pixels;
  int channels;
};

/// Applies `norm_silu` to the four frames `x`, prepends the two frames of `context`, and writes
/// their input transform to `planes`. The last two activated frames then replace `context`.
void winograd_input(Element element, const void* x, const void* gain, void* context,
                    const WinogradPlanes& planes, Stream stream);

/// Computes out = `scale` * (the output transform of `products`) + bias + residual.
void winograd_output(Element element, const WinogradPlanes& products, float scale, const void* bias,
                     const void* residual, void* out, Stream stream);

/// Fuses `winograd_output` without a residual and `winograd_input`, in place, so the frames between
/// two convolutions are never stored.
void winograd_between(Element element, const WinogradPlanes& products, float scale,
                      const void* bias, const void* gain, void* context, Stream stream);

}  // namespace oasis::kernels

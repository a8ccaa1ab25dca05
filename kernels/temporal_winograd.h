#pragma once

#include <cstdint>

#include "kernels/element.h"

/// The transforms of Winograd F(4,3) along time (Lavin and Gray, arXiv 1509.09308), fused with the
/// rest of a residual block of Wan2.1's VAE. Six frames become six planes; a 2-D convolution of
/// each gives six products, and these give four frames. Arithmetic is fp32, rounded once.
///
/// Frames are `[frames, pixels, channels]`; they, gains and biases have the 16-bit type `element`.
/// All functions throw std::runtime_error unless channels are a multiple of 8 up to 768 and all
/// arrays begin at multiples of 16 bytes.
namespace oasis::kernels {

constexpr int kWinogradFrames = 4;
constexpr int kWinogradPlanes = 6;

/// Planes or products: each `[pixels, channels]` in fp16.
struct WinogradPlanes {
  void* plane[kWinogradPlanes];
  std::int64_t pixels;
  int channels;
};

/// `norm_silu` of the four frames `x`, behind the two frames of `context`, into `planes`. The last
/// two activated frames then replace `context`.
void winograd_input(Element element, const void* x, const void* gain, void* context,
                    const WinogradPlanes& planes, Stream stream);

/// out = `scale` * (the four frames of `products`) + bias + residual.
void winograd_output(Element element, const WinogradPlanes& products, float scale, const void* bias,
                     const void* residual, void* out, Stream stream);

/// `winograd_output` without a residual and then `winograd_input`, in place: the frames between two
/// convolutions are never stored.
void winograd_between(Element element, const WinogradPlanes& products, float scale,
                      const void* bias, const void* gain, void* context, Stream stream);

}  // namespace oasis::kernels

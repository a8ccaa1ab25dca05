#pragma once

namespace oasis {

/// The luma weights of ITU-R BT.601. kernels/stabiliser_math.h has them for the GPU.
inline constexpr double kLumaRed = 0.299, kLumaGreen = 0.587, kLumaBlue = 0.114;

/// BT.601 luma of a tensor whose axis `channels` is R, G, B; that axis is dropped.
template <typename Tensor>
Tensor bt601_luma(const Tensor& rgb, int channels) {
  return kLumaRed * rgb.select(channels, 0) + kLumaGreen * rgb.select(channels, 1) +
         kLumaBlue * rgb.select(channels, 2);
}

}  // namespace oasis

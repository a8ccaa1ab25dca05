#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <optional>

namespace oasis::nn {

/// RMS norm, SiLU and a causal 3x3x3 convolution of the Wan VAE, prepared for Winograd F(4,3) along
/// time in fp16 (kernels/temporal_winograd.h).
struct Fp16WinogradLayer {
  static constexpr std::int64_t kFrames = 4;  ///< that one transform gives

  at::Tensor gain;                    ///< of the norm, `in` values
  std::array<at::Tensor, 6> filters;  ///< `[out, in, 3, 3]`, fp16, channels_last
  float output_scale = 1;             ///< undoes the power of two that keeps `filters` normal
  at::Tensor bias;                    ///< `[out]`
};

/// From `weight` `[out, in, 3, 3, 3]`; nothing if some input could overflow fp16. The norm limits
/// every activation, so the weights alone decide that. Waits for the device.
std::optional<Fp16WinogradLayer> make_fp16_winograd_layer(const at::Tensor& gain,
                                                          const at::Tensor& weight,
                                                          const at::Tensor& bias);

}  // namespace oasis::nn

#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <optional>

namespace oasis::nn {

/// RMS norm, SiLU and a causal 3x3x3 convolution of the Wan VAE, prepared for Winograd F(4,3) along
/// time in fp16 (kernels/temporal_winograd.h).
struct Fp16WinogradLayer {
  static constexpr std::int64_t kFrames = 4;  ///< output frames per Winograd transform

  at::Tensor gain;                    ///< the gain of the RMS norm, `in` values
  std::array<at::Tensor, 6> filters;  ///< `[out, in, 3, 3]`, fp16, channels_last
  /// Undoes the power of two by which `filters` are scaled to avoid fp16 denormals.
  float output_scale = 1;
  at::Tensor bias;  ///< `[out]`
};

/// Prepares the layer from `weight` `[out, in, 3, 3, 3]`. Returns nullopt if some input could
/// overflow fp16; the norm bounds every activation, so this depends only on the weights.
/// Synchronises with the device.
std::optional<Fp16WinogradLayer> make_fp16_winograd_layer(const at::Tensor& gain,
                                                          const at::Tensor& weight,
                                                          const at::Tensor& bias);

}  // namespace oasis::nn

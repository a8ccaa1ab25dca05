#pragma once

#include <ATen/core/Tensor.h>

#include <array>

#include "nn/conv/fp16_winograd_layer.h"

/// Tensor wrappers of kernels/temporal_winograd.h. Frames are `[1, C, 4, H, W]` and a context is
/// `[1, C, 2, H, W]`, both in channels_last_3d and 16 bits.
namespace oasis::nn {

/// The six planes of the Winograd transform, each `[1, C, H, W]` in fp16 and channels_last.
using TemporalPlanes = std::array<at::Tensor, 6>;

TemporalPlanes fused_winograd_input(const at::Tensor& x, const at::Tensor& gain,
                                    const at::Tensor& context);

/// Turns the convolved planes of the layer `from` into the input planes of the next layer, in
/// place.
void fused_winograd_between(const TemporalPlanes& products, const Fp16WinogradLayer& from,
                            const at::Tensor& gain, const at::Tensor& context);

void fused_winograd_output(const TemporalPlanes& products, const Fp16WinogradLayer& from,
                           const at::Tensor& residual, const at::Tensor& out);

/// Implements `winograd_block` of custom_kernels.h.
at::Tensor fused_winograd_block(const at::Tensor& x, const at::Tensor& residual,
                                const std::array<Fp16WinogradLayer, 2>& layers,
                                const std::array<at::Tensor, 2>& contexts);

}  // namespace oasis::nn

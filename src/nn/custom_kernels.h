#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <optional>
#include <utility>

#include "nn/attention/routed_attention.h"
#include "nn/attention/window_attention.h"
#include "nn/conv/epilogue_operands.h"
#include "nn/conv/fp16_winograd_layer.h"
#include "nn/self_check/cuda_kernel.h"

/// The custom CUDA kernels, for code that is compiled alike with and without CUDA: cuda/ and
/// no_cuda/ each define these functions. Where a kernel is not available, the caller uses
/// LibTorch's operators.
namespace oasis::nn {

class TileMask;

/// Whether `kernel` may run on `device`: this build has code for that GPU, and the kernel has
/// passed the self-check there (docs/gpus.md). The first call for a GPU checks this library's
/// kernels or reads the cached result, and warns of those that are disabled. Thread-safe; it works
/// in any autograd mode and draws from no global random generator. Not for `KernelGroup::frame`.
bool kernel_enabled(CudaKernel kernel, c10::Device device);

/// Whether `kernel`, one of the Wan VAE's, is enabled on the device of `x` `[N, C, ...]` and takes
/// its dtype and C channels.
bool pixel_kernel_enabled(CudaKernel kernel, const at::Tensor& x);

/// `residual` + both `layers` of x `[B, C, 4n, H, W]` in 16 bits. `contexts` are the two activated
/// frames before each layer's input, in channels_last_3d, and are updated in place. Only where
/// `pixel_kernel_enabled` allows `temporal_winograd`; not differentiable.
at::Tensor winograd_block(const at::Tensor& x, const at::Tensor& residual,
                          const std::array<Fp16WinogradLayer, 2>& layers,
                          const std::array<at::Tensor, 2>& contexts);

/// `fused_norm_silu_backward`, only where `pixel_kernel_enabled` allows `norm_silu`.
at::Tensor norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                              const at::Tensor& gain);

// Each of these runs a kernel if it is enabled and takes such tensors, and
// otherwise returns false or nothing.

/// `fused_norm_silu`.
bool try_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                   const at::Tensor& out);

/// `fused_add_biased`.
bool try_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y);

/// `block_cuda::forward`.
std::optional<at::Tensor> try_block_attention(const at::Tensor& q, at::TensorList k,
                                              at::TensorList v, const at::Tensor& offsets,
                                              const at::Tensor& blocks);

/// `routing_cells`.
std::optional<at::Tensor> try_routing_cells(const at::Tensor& q, const at::Tensor& k,
                                            const TokenGrid& grid, const AttentionWindow& window);

/// `fused_layer_norm`, or in training `differentiable_layer_norm`.
std::optional<at::Tensor> try_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                         const at::Tensor& shift, double eps, at::ScalarType dtype);

/// `fused_norm_rope`, or in training `differentiable_norm_rope`.
std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& q_weight,
    const at::Tensor& k_weight, double eps, const at::Tensor& rotations);

/// `fused_gelu_tanh`.
bool try_gelu_tanh(const at::Tensor& x);

/// `fused_add_gated`, or in training `differentiable_add_gated`.
std::optional<at::Tensor> try_add_gated(const at::Tensor& x, const at::Tensor& y,
                                        const at::Tensor& gate);

/// `window_forward_cuda`.
std::optional<WindowAttentionResult> try_window_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v, const TokenGrid& grid,
                                                        const AttentionWindow& window);

/// `window_backward_cuda`.
std::optional<WindowAttentionGradients> try_window_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TokenGrid& grid, const AttentionWindow& window);

/// `masked_forward_cuda`.
std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v,
                                                        const TileMask& by_query);

/// `masked_backward_cuda`.
std::optional<WindowAttentionGradients> try_masked_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TileMask& by_query, const TileMask& by_key);

/// `fused_conv_epilogue`.
bool try_conv_epilogue(const EpilogueOperands& operands);

/// `fused_pixel_shuffle`.
bool try_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                       const at::Tensor& result, float gain, float offset);

}  // namespace oasis::nn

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

/// Whether `kernel`, one of the Wan VAE's, is enabled on the device of `x` `[N, C, ...]` and
/// supports its dtype and number of channels.
bool pixel_kernel_enabled(CudaKernel kernel, const at::Tensor& x);

/// Applies both `layers` to the 16-bit x `[B, C, 4n, H, W]` and adds `residual`. `contexts` hold
/// the two activated frames that precede each layer's input, in channels_last_3d, and are updated
/// in place. Call it only if `pixel_kernel_enabled` allows `temporal_winograd`. Not differentiable.
at::Tensor winograd_block(const at::Tensor& x, const at::Tensor& residual,
                          const std::array<Fp16WinogradLayer, 2>& layers,
                          const std::array<at::Tensor, 2>& contexts);

/// Runs `fused_norm_silu_backward`. Call it only if `pixel_kernel_enabled` allows `norm_silu`.
at::Tensor norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                              const at::Tensor& gain);

// Each function below runs its kernel if that kernel is enabled and supports the tensors. Otherwise
// it returns false or nullopt.

/// Tries to run `fused_norm_silu`.
bool try_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                   const at::Tensor& out);

/// Tries to run `fused_add_biased`.
bool try_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y);

/// Tries to run `block_cuda::forward`.
std::optional<at::Tensor> try_block_attention(const at::Tensor& q, at::TensorList k,
                                              at::TensorList v, const at::Tensor& offsets,
                                              const at::Tensor& blocks);

/// Tries to run `routing_cells`.
std::optional<at::Tensor> try_routing_cells(const at::Tensor& q, const at::Tensor& k,
                                            const TokenGrid& grid, const AttentionWindow& window);

/// Tries to run `fused_layer_norm`, or `differentiable_layer_norm` in training.
std::optional<at::Tensor> try_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                         const at::Tensor& shift, double eps, at::ScalarType dtype);

/// Tries to run `fused_norm_rope`, or `differentiable_norm_rope` in training.
std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& q_weight,
    const at::Tensor& k_weight, double eps, const at::Tensor& rotations);

/// Tries to run `fused_gelu_tanh`.
bool try_gelu_tanh(const at::Tensor& x);

/// Tries to run `fused_add_gated`, or `differentiable_add_gated` in training.
std::optional<at::Tensor> try_add_gated(const at::Tensor& x, const at::Tensor& y,
                                        const at::Tensor& gate);

/// Tries to run `window_forward_cuda`.
std::optional<WindowAttentionResult> try_window_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v, const TokenGrid& grid,
                                                        const AttentionWindow& window);

/// Tries to run `window_backward_cuda`.
std::optional<WindowAttentionGradients> try_window_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TokenGrid& grid, const AttentionWindow& window);

/// Tries to run `masked_forward_cuda`.
std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v,
                                                        const TileMask& by_query);

/// Tries to run `masked_backward_cuda`.
std::optional<WindowAttentionGradients> try_masked_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TileMask& by_query, const TileMask& by_key);

/// Tries to run `fused_conv_epilogue`.
bool try_conv_epilogue(const EpilogueOperands& operands);

/// Tries to run `fused_pixel_shuffle`.
bool try_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                       const at::Tensor& result, float gain, float offset);

}  // namespace oasis::nn

#pragma once

#include <optional>
#include <utility>

#include "nn/attention/window_attention.h"

/// The project's CUDA kernels (kernels/) on tensors: only in builds with CUDA. Callers go
/// through custom_kernels.h.
namespace oasis::nn {

class TileMask;

/// As `window_attention_forward` and `window_attention_backward`: tensor cores where they take the
/// call, the plain kernels otherwise; the same bits every time. For float32, float16 and bfloat16
/// with at most 256 channels of a head; others throw `oasis::Error`. `multiprocessors` replaces the
/// GPU's own count in the choice between the two tensor-core forward kernels.
WindowAttentionResult window_forward_cuda(const at::Tensor& q, const at::Tensor& k,
                                          const at::Tensor& v, const TokenGrid& grid,
                                          const AttentionWindow& window,
                                          std::optional<int> multiprocessors = std::nullopt);
WindowAttentionGradients window_backward_cuda(const at::Tensor& grad, const at::Tensor& q,
                                              const at::Tensor& k, const at::Tensor& v,
                                              const WindowAttentionResult& forward,
                                              const TokenGrid& grid, const AttentionWindow& window);

/// The same under any mask, for heads of 128 channels in 16 bits. `by_key` is transposed.
WindowAttentionResult masked_forward_cuda(const at::Tensor& q, const at::Tensor& k,
                                          const at::Tensor& v, const TileMask& by_query);
WindowAttentionGradients masked_backward_cuda(const at::Tensor& grad, const at::Tensor& q,
                                              const at::Tensor& k, const at::Tensor& v,
                                              const WindowAttentionResult& forward,
                                              const TileMask& by_query, const TileMask& by_key);

/// The routing statistics of every query by one kernel: for each of the four cells of keys (same
/// frame and in the window; same frame only; in the window only; neither) the largest logit m, the
/// sum of e^(s - m) and the sum of e^(s - m) (s - m), float32, `[B, heads, N, 4, 3]`; -inf, 0, 0
/// for a cell without keys. q and k are CUDA tensors `[B, N, heads, D]` of 32 or 16 bits, D at most
/// 256, last stride 1 (others are copied); logits are q·k / sqrt(D) in float32. Tensor cores serve
/// 16-bit heads of 64 or 128. Throws `oasis::Error` where shapes, dtype or window do not fit.
at::Tensor routing_cells(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                         const AttentionWindow& window);

/// Whether the kernels take rows like those of `x`: a CUDA tensor of 32 or 16 bits, last dimension
/// 1 to 8192, no gradient being recorded.
bool fused_kernels_serve(const at::Tensor& x);

/// The same for a kernel that treats each element by itself, so that rows may have any length.
bool elementwise_kernels_serve(const at::Tensor& x);

/// Whether autograd records, or will, and the kernels of cuda/row_gradients.h take rows like those
/// of `x`: a CUDA tensor `[B, N, channels]` of 32 or 16 bits, channels a multiple of 8 up to 8192.
bool backward_kernels_serve(const at::Tensor& x);

/// `layer_norm` with the result in `dtype`, rounded once; statistics in float32.
at::Tensor fused_layer_norm(const at::Tensor& x, const at::Tensor& scale, const at::Tensor& shift,
                            double eps, at::ScalarType dtype);

/// What RMS norm and rotation make of q and k `[B, N, channels]`: in their place where their rows
/// are evenly spaced, else in new tensors. Weights `[channels]`; rotations complex64
/// `[N, 1, head_dim / 2]`.
std::pair<at::Tensor, at::Tensor> fused_norm_rope(const at::Tensor& q, const at::Tensor& k,
                                                  const at::Tensor& q_weight,
                                                  const at::Tensor& k_weight, double eps,
                                                  const at::Tensor& rotations);

/// The same of one tensor, which stays as it is.
at::Tensor fused_norm_rope_copy(const at::Tensor& x, const at::Tensor& weight, double eps,
                                const at::Tensor& rotations);

/// x += gate * y with x contiguous; `gate` `[channels]`.
void fused_add_gated(const at::Tensor& x, const at::Tensor& y, const at::Tensor& gate);

/// Whether the kernels below take pixels like those of `x` `[B, C, T, H, W]`: a CUDA tensor of
/// 32 or 16 bits in channels_last_3d, C a multiple of 8 up to 768.
bool pixel_kernels_serve(const at::Tensor& x);

/// The same whatever the layout and the number of dimensions.
bool pixel_kernels_take_channels(const at::Tensor& x);

/// SiLU(y / max(|y|, 1e-12) * sqrt(C) * gain) along the channels with y = x + bias into `out`, a
/// tensor like `x`. `gain` and `bias` hold C values in the dtype of `x`; `bias` may be undefined.
void fused_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                     const at::Tensor& out);

/// The gradient of `x` in `fused_norm_silu` without a bias, from that of `out`; in any layout.
at::Tensor fused_norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                                    const at::Tensor& gain);

/// x += bias + y with y like `x`.
void fused_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y);

/// The tanh form of GELU in place, x contiguous.
void fused_gelu_tanh(const at::Tensor& x);

}  // namespace oasis::nn

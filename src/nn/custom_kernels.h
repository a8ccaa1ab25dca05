#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <atomic>
#include <optional>
#include <utility>

#include "nn/attention/routed_attention.h"
#include "nn/attention/window_attention.h"
#include "nn/conv/epilogue_operands.h"
#include "nn/conv/fp16_winograd_layer.h"

/// The table of the custom CUDA kernels (kernels/). A row is the unit in which kernels are checked,
/// timed and switched off, and covers all dtypes, the paths with and without tensor cores, and both
/// passes. Its columns are the name, the `KernelGroup`, and whether there is a backward kernel.
///
/// The name also selects the other two parts of the record, without which the build fails:
/// - `check_NAME`, beside the kernel's wrapper in cuda/, compares it with a float64 reference.
/// - `NAME_work`, in bench/kernel_work.cpp, makes inputs of a given size for the layer that uses
///   the kernel. That layer is the fused form, and with the kernel switched off the plain form.
#define OASIS_NETWORK_KERNELS(ROW)         \
  ROW(modulated_norm, network, true)       \
  ROW(norm_rope, network, true)            \
  ROW(gated_residual, network, true)       \
  ROW(gelu, network, false)                \
  ROW(norm_silu, network, true)            \
  ROW(biased_residual, network, false)     \
  ROW(biased_interleave, network, false)   \
  ROW(temporal_winograd, network, false)   \
  ROW(window_attention, network, true)     \
  ROW(block_attention, tensor_core, false) \
  ROW(masked_attention, tensor_core, true) \
  ROW(routing_cells, network, false)       \
  ROW(conv_epilogue, network, false)       \
  ROW(pixel_shuffle, network, false)
#define OASIS_FRAME_KERNELS(ROW)    \
  ROW(overflow_guard, frame, false) \
  ROW(yuv420, frame, false)         \
  ROW(color_fix, frame, false)      \
  ROW(optical_flow, frame, false)   \
  ROW(stabiliser, frame, false)
#define OASIS_KERNELS(ROW) OASIS_NETWORK_KERNELS(ROW) OASIS_FRAME_KERNELS(ROW)

/// Marks a function that cuda/ defines. In builds without CUDA, no_cuda/ turns this macro into a
/// body that returns false or nothing.
#ifndef OASIS_NN_CUDA
#define OASIS_NN_CUDA
#endif

namespace oasis::nn {

class TileMask;

#define OASIS_ROW(name, group, backward) name,
enum class CudaKernel { OASIS_KERNELS(OASIS_ROW) };
#undef OASIS_ROW

enum class KernelGroup {
  network,      ///< kernels with a plain path, which runs from compute capability 7.5
  tensor_core,  ///< kernels without a plain path; they need 8.0 (kernels/CMakeLists.txt)
  frame,        ///< the float32 kernels of `frame_ops`, which also run from 7.5
};

struct KernelRecord {
  CudaKernel kernel;
  const char* name;
  KernelGroup group;
  bool has_backward;
};

#define OASIS_ROW(name, group, backward) \
  KernelRecord{CudaKernel::name, #name, KernelGroup::group, backward},
inline constexpr std::array kCudaKernels = {OASIS_KERNELS(OASIS_ROW)};
#undef OASIS_ROW

constexpr const char* kernel_name(CudaKernel kernel) {
  return kCudaKernels.at(static_cast<std::size_t>(kernel)).name;
}

/// One bit per kernel.
using KernelSet = unsigned;
inline constexpr KernelSet kAllKernels = ~0U;
static_assert(kCudaKernels.size() <= 8 * sizeof(KernelSet));

constexpr KernelSet bit_of(CudaKernel kernel) { return 1U << static_cast<unsigned>(kernel); }

/// The kernels that `bench::switch_off` has switched off for the moment, in all threads.
inline std::atomic<KernelSet> suspended_kernels = 0;

// NOLINTBEGIN(misc-unused-parameters): the bodies that no_cuda/ adds use none.

/// Whether `kernel` may run on `device`: it is not switched off, this build has code for that GPU,
/// and it has passed the self-check there (docs/gpus.md). The first call for a GPU checks this
/// library's kernels or reads the cached result, and warns of those that are disabled. Thread-safe;
/// it works in any autograd mode and draws from no global random generator. For
/// `KernelGroup::frame`, call `frame_ops::any_kernel_enabled` instead.
bool kernel_enabled(CudaKernel kernel, c10::Device device) OASIS_NN_CUDA;

/// Whether `kernel`, one of the Wan VAE's, is enabled on the device of `x` `[N, C, ...]` and
/// supports it: 32 or 16 bits, and C a multiple of 8 up to 768.
bool pixel_kernel_enabled(CudaKernel kernel, const at::Tensor& x) OASIS_NN_CUDA;

/// Applies both `layers` to the 16-bit x `[B, C, 4n, H, W]` and adds `residual`. `contexts` hold
/// the two activated frames that precede each layer's input, in channels_last_3d, and are updated
/// in place. Call it only if `pixel_kernel_enabled` allows `temporal_winograd`. Not differentiable.
at::Tensor winograd_block(const at::Tensor& x, const at::Tensor& residual,
                          const std::array<Fp16WinogradLayer, 2>& layers,
                          const std::array<at::Tensor, 2>& contexts) OASIS_NN_CUDA;

/// Returns the gradient of `x` in `try_norm_silu` without a bias, given that of `out`; in any
/// layout. Call it only if `pixel_kernel_enabled` allows `norm_silu`.
at::Tensor norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                              const at::Tensor& gain) OASIS_NN_CUDA;

/// Adds `bias`, one value for each channel of `phases`, and interleaves the phases of an upsampling
/// (kernels/biased_interleave.h). `[B, 2C, T, H, W]` becomes `[B, C, 2T, H, W]`, and
/// `[N, 4C, H + 1, W + 1]` becomes `[N, C, 2H, 2W]`, with channels last. Call it only if
/// `pixel_kernel_enabled` allows `biased_interleave` for C channels. Not differentiable.
at::Tensor biased_interleave(const at::Tensor& phases, const at::Tensor& bias) OASIS_NN_CUDA;

// Each function below runs its kernel if that kernel is enabled and supports the tensors. Otherwise
// it returns false or nullopt, and the caller uses LibTorch's operators.

/// Writes SiLU(y / max(|y|, 1e-12) * sqrt(C) * gain) along the channels, with y = x + bias, to
/// `out`. `x` and `out` are `[B, C, T, H, W]` in channels_last_3d. `gain` and `bias` hold C values
/// in the dtype of `x`; `bias` may be undefined.
bool try_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                   const at::Tensor& out) OASIS_NN_CUDA;

/// x += bias + y, for tensors as in `try_norm_silu`.
bool try_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y) OASIS_NN_CUDA;

/// `flashvsr::block_attention` for 16-bit blocks `[blocks, 128, heads, 128]`. Slices of heads or of
/// a packed q-k-v need no copy. Throws `oasis::Error` if k, v or the lists do not match q.
std::optional<at::Tensor> try_block_attention(const at::Tensor& q, at::TensorList k,
                                              at::TensorList v, const at::Tensor& offsets,
                                              const at::Tensor& blocks) OASIS_NN_CUDA;

/// Returns the routing statistics of every query, float32 `[B, heads, N, 4, 3]`. For each of the
/// four cells of keys (same frame and in the window; same frame only; in the window only; neither)
/// they are the largest logit m, the sum of e^(s - m) and the sum of e^(s - m) (s - m); -inf, 0, 0
/// for a cell without keys. q and k are `[B, N, heads, D]` of 32 or 16 bits, with D at most 256;
/// logits are q·k / sqrt(D) in float32. Throws `oasis::Error` for other shapes or dtypes.
std::optional<at::Tensor> try_routing_cells(const at::Tensor& q, const at::Tensor& k,
                                            const TokenGrid& grid,
                                            const AttentionWindow& window) OASIS_NN_CUDA;

// In training, the next three are differentiable once, and save only their inputs.

/// `layer_norm` with the result in `dtype`, rounded once; statistics are in float32.
std::optional<at::Tensor> try_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                         const at::Tensor& shift, double eps,
                                         at::ScalarType dtype) OASIS_NN_CUDA;

/// Applies RMS norm and RoPE to q and k `[B, N, channels]`; outside of training in place, if their
/// rows are evenly spaced. Weights are `[channels]`, rotations complex64 `[N, 1, head_dim / 2]`.
std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& q_weight,
    const at::Tensor& k_weight, double eps, const at::Tensor& rotations) OASIS_NN_CUDA;

/// Returns x + gate * y, with `gate` `[channels]`; outside of training in place.
std::optional<at::Tensor> try_add_gated(const at::Tensor& x, const at::Tensor& y,
                                        const at::Tensor& gate) OASIS_NN_CUDA;

/// The tanh form of GELU in place, outside of training.
bool try_gelu_tanh(const at::Tensor& x) OASIS_NN_CUDA;

/// `window_attention_forward` and `window_attention_backward`, on tensor cores where possible, with
/// the same bits every time. Throws `oasis::Error` unless heads have at most 256 channels of 32 or
/// 16 bits.
std::optional<WindowAttentionResult> try_window_forward(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& v, const TokenGrid& grid,
    const AttentionWindow& window) OASIS_NN_CUDA;
std::optional<WindowAttentionGradients> try_window_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TokenGrid& grid,
    const AttentionWindow& window) OASIS_NN_CUDA;

/// The same under any mask, for inputs that `has_tile_kernels` allows. `by_key` is transposed.
std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v,
                                                        const TileMask& by_query) OASIS_NN_CUDA;
std::optional<WindowAttentionGradients> try_masked_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TileMask& by_query,
    const TileMask& by_key) OASIS_NN_CUDA;

/// Supports a contiguous `sums` of 32 or 16 bits. The other images need a constant pixel stride,
/// and `out` and `residual` are both float32 or both in the dtype of `sums`.
bool try_conv_epilogue(const EpilogueOperands& operands) OASIS_NN_CUDA;

/// `spread_pixels`, for a `result` with a column stride of 1.
bool try_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                       const at::Tensor& result, float gain, float offset) OASIS_NN_CUDA;

// NOLINTEND(misc-unused-parameters)

}  // namespace oasis::nn

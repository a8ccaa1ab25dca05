#pragma once

#include <ATen/core/Tensor.h>

#include "nn/attention/routed_attention.h"
#include "oasis/core/token_grid.h"

// Attention of every query to the tokens at most (window - 1) / 2 frames, rows and columns away
// (eq. 6, 7). Shapes as in `routed_attention`; `window` must have been checked. Memory grows with
// the number of tokens, never with its square. On the CPU in float32, float64, bfloat16 and float16
// (the last two computed in float32), on CUDA as `custom_kernels.h` says.
namespace oasis::nn {

/// Whether the functions below can run on `device`.
bool has_window_kernels(c10::Device device);

/// Differentiable once; a second derivative throws `oasis::Error`.
at::Tensor window_attention(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                            const TokenGrid& grid, const AttentionWindow& window);

struct WindowAttentionResult {
  at::Tensor out;  ///< `[B, N, heads, D]` in the dtype of q
  at::Tensor lse;  ///< `[B, heads, N]` log of the sum of exp(scaled logit) over the query's own
                   ///< keys; fp32, or double for double
};

struct WindowAttentionGradients {
  at::Tensor dq, dk, dv;  ///< `[B, N, heads, D]` in the dtype of q
};

/// Instruction sets of processors with kernels of their own.
enum class InstructionSet { baseline, avx2, avx512 };

/// The best one of this machine.
InstructionSet best_instruction_set();

/// Without a record for autograd. The result does not depend on the number of threads.
WindowAttentionResult window_attention_forward(const at::Tensor& q, const at::Tensor& k,
                                               const at::Tensor& v, const TokenGrid& grid,
                                               const AttentionWindow& window,
                                               InstructionSet isa = best_instruction_set());

/// The gradients for `grad` of `out`. Every query gathers from its keys and every key from its
/// queries (a window that is cut, not shifted, is symmetric), so nothing is added up in an order
/// that could vary.
WindowAttentionGradients window_attention_backward(const at::Tensor& grad, const at::Tensor& q,
                                                   const at::Tensor& k, const at::Tensor& v,
                                                   const WindowAttentionResult& forward,
                                                   const TokenGrid& grid,
                                                   const AttentionWindow& window,
                                                   InstructionSet isa = best_instruction_set());

}  // namespace oasis::nn

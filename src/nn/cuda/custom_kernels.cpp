#include "nn/custom_kernels.h"

#include "nn/cuda/block_attention_cuda.h"
#include "nn/cuda/check_kernel.h"
#include "nn/cuda/conv_kernels.h"
#include "nn/cuda/differentiable_rows.h"
#include "nn/cuda/kernel_gate.h"
#include "nn/cuda/winograd_kernels.h"
#include "nn/cuda_kernels.h"

namespace oasis::nn {

bool kernel_enabled(CudaKernel kernel, c10::Device device) {
  return kernel_enabled(kernel, device,
                        {self_check::check_kernel, /*include_frame_kernels=*/false});
}

bool pixel_kernel_enabled(CudaKernel kernel, const at::Tensor& x) {
  return pixel_kernels_take_channels(x) && kernel_enabled(kernel, x.device());
}

at::Tensor winograd_block(const at::Tensor& x, const at::Tensor& residual,
                          const std::array<Fp16WinogradLayer, 2>& layers,
                          const std::array<at::Tensor, 2>& contexts) {
  return fused_winograd_block(x, residual, layers, contexts);
}

at::Tensor norm_silu_backward(const at::Tensor& gradient, const at::Tensor& x,
                              const at::Tensor& gain) {
  return fused_norm_silu_backward(gradient, x, gain);
}

bool try_norm_silu(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& gain,
                   const at::Tensor& out) {
  if (!pixel_kernels_serve(x) || !kernel_enabled(CudaKernel::norm_silu, x.device())) return false;
  fused_norm_silu(x, bias, gain, out);
  return true;
}

bool try_add_biased(const at::Tensor& x, const at::Tensor& bias, const at::Tensor& y) {
  if (!pixel_kernels_serve(x) || !pixel_kernels_serve(y) ||
      !kernel_enabled(CudaKernel::biased_residual, x.device())) {
    return false;
  }
  fused_add_biased(x, bias, y);
  return true;
}

std::optional<at::Tensor> try_block_attention(const at::Tensor& q, at::TensorList k,
                                              at::TensorList v, const at::Tensor& offsets,
                                              const at::Tensor& blocks) {
  if (!block_cuda::supports(q) || !kernel_enabled(CudaKernel::block_attention, q.device())) {
    return std::nullopt;
  }
  return block_cuda::forward(q, k, v, offsets, blocks);
}

std::optional<at::Tensor> try_routing_cells(const at::Tensor& q, const at::Tensor& k,
                                            const TokenGrid& grid, const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::routing_cells, q.device())) return std::nullopt;
  return routing_cells(q, k, grid, window);
}

std::optional<at::Tensor> try_layer_norm(const at::Tensor& x, const at::Tensor& scale,
                                         const at::Tensor& shift, double eps,
                                         at::ScalarType dtype) {
  const bool trains = backward_kernels_serve(x) && x.scalar_type() == at::kFloat;
  if (!(trains || fused_kernels_serve(x)) || dtype == at::kDouble ||
      !kernel_enabled(CudaKernel::modulated_norm, x.device())) {
    return std::nullopt;
  }
  if (trains) return differentiable_layer_norm(x, scale, shift, eps, dtype);
  return fused_layer_norm(x, scale, shift, eps, dtype);
}

std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(
    const at::Tensor& q, const at::Tensor& k, const at::Tensor& q_weight,
    const at::Tensor& k_weight, double eps, const at::Tensor& rotations) {
  const bool trains = backward_kernels_serve(q) && 2 * rotations.size(-1) % 8 == 0;
  if (!(trains || fused_kernels_serve(q)) || rotations.scalar_type() != at::kComplexFloat ||
      !kernel_enabled(CudaKernel::norm_rope, q.device())) {
    return std::nullopt;
  }
  if (!trains) return fused_norm_rope(q, k, q_weight, k_weight, eps, rotations);
  return std::pair(differentiable_norm_rope(q, q_weight, eps, rotations),
                   differentiable_norm_rope(k, k_weight, eps, rotations));
}

bool try_gelu_tanh(const at::Tensor& x) {
  if (!elementwise_kernels_serve(x) || !x.is_contiguous() ||
      !kernel_enabled(CudaKernel::gelu, x.device())) {
    return false;
  }
  fused_gelu_tanh(x);
  return true;
}

std::optional<at::Tensor> try_add_gated(const at::Tensor& x, const at::Tensor& y,
                                        const at::Tensor& gate) {
  const bool trains = backward_kernels_serve(y) && x.scalar_type() == at::kFloat;
  if (!(trains || (fused_kernels_serve(x) && x.is_contiguous())) ||
      !kernel_enabled(CudaKernel::gated_residual, x.device())) {
    return std::nullopt;
  }
  if (trains) return differentiable_add_gated(x, y, gate);
  fused_add_gated(x, y, gate);
  return x;
}

std::optional<WindowAttentionResult> try_window_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v, const TokenGrid& grid,
                                                        const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::window_attention, q.device())) return std::nullopt;
  return window_forward_cuda(q, k, v, grid, window);
}

std::optional<WindowAttentionGradients> try_window_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TokenGrid& grid, const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::window_attention, q.device())) return std::nullopt;
  return window_backward_cuda(grad, q, k, v, forward, grid, window);
}

std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v,
                                                        const TileMask& by_query) {
  if (!kernel_enabled(CudaKernel::masked_attention, q.device())) return std::nullopt;
  return masked_forward_cuda(q, k, v, by_query);
}

std::optional<WindowAttentionGradients> try_masked_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TileMask& by_query, const TileMask& by_key) {
  if (!kernel_enabled(CudaKernel::masked_attention, q.device())) return std::nullopt;
  return masked_backward_cuda(grad, q, k, v, forward, by_query, by_key);
}

bool try_conv_epilogue(const EpilogueOperands& operands) {
  if (!kernel_enabled(CudaKernel::conv_epilogue, operands.sums.device()) ||
      !epilogue_kernel_takes(operands)) {
    return false;
  }
  fused_conv_epilogue(operands);
  return true;
}

bool try_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                       const at::Tensor& result, float gain, float offset) {
  if (result.stride(2) != 1 || !kernel_enabled(CudaKernel::pixel_shuffle, details.device())) {
    return false;
  }
  fused_pixel_shuffle(details, pixels, result, gain, offset);
  return true;
}

}  // namespace oasis::nn

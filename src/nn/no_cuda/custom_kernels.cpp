#include "nn/custom_kernels.h"

namespace oasis::nn {

bool kernel_enabled(CudaKernel, c10::Device) { return false; }

bool pixel_kernel_enabled(CudaKernel, const at::Tensor&) { return false; }

at::Tensor winograd_block(const at::Tensor&, const at::Tensor&,
                          const std::array<Fp16WinogradLayer, 2>&,
                          const std::array<at::Tensor, 2>&) {
  TORCH_CHECK(false, "winograd_block needs a build with CUDA");
}

at::Tensor norm_silu_backward(const at::Tensor&, const at::Tensor&, const at::Tensor&) {
  TORCH_CHECK(false, "norm_silu_backward needs a build with CUDA");
}

bool try_norm_silu(const at::Tensor&, const at::Tensor&, const at::Tensor&, const at::Tensor&) {
  return false;
}

bool try_add_biased(const at::Tensor&, const at::Tensor&, const at::Tensor&) { return false; }

std::optional<at::Tensor> try_block_attention(const at::Tensor&, at::TensorList, at::TensorList,
                                              const at::Tensor&, const at::Tensor&) {
  return std::nullopt;
}

std::optional<at::Tensor> try_routing_cells(const at::Tensor&, const at::Tensor&, const TokenGrid&,
                                            const AttentionWindow&) {
  return std::nullopt;
}

std::optional<at::Tensor> try_layer_norm(const at::Tensor&, const at::Tensor&, const at::Tensor&,
                                         double, at::ScalarType) {
  return std::nullopt;
}

std::optional<std::pair<at::Tensor, at::Tensor>> try_norm_rope(const at::Tensor&, const at::Tensor&,
                                                               const at::Tensor&, const at::Tensor&,
                                                               double, const at::Tensor&) {
  return std::nullopt;
}

bool try_gelu_tanh(const at::Tensor&) { return false; }

std::optional<at::Tensor> try_add_gated(const at::Tensor&, const at::Tensor&, const at::Tensor&) {
  return std::nullopt;
}

std::optional<WindowAttentionResult> try_window_forward(const at::Tensor&, const at::Tensor&,
                                                        const at::Tensor&, const TokenGrid&,
                                                        const AttentionWindow&) {
  return std::nullopt;
}

std::optional<WindowAttentionGradients> try_window_backward(const at::Tensor&, const at::Tensor&,
                                                            const at::Tensor&, const at::Tensor&,
                                                            const WindowAttentionResult&,
                                                            const TokenGrid&,
                                                            const AttentionWindow&) {
  return std::nullopt;
}

std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor&, const at::Tensor&,
                                                        const at::Tensor&, const TileMask&) {
  return std::nullopt;
}

std::optional<WindowAttentionGradients> try_masked_backward(const at::Tensor&, const at::Tensor&,
                                                            const at::Tensor&, const at::Tensor&,
                                                            const WindowAttentionResult&,
                                                            const TileMask&, const TileMask&) {
  return std::nullopt;
}

bool try_conv_epilogue(const EpilogueOperands&) { return false; }

bool try_pixel_shuffle(const at::Tensor&, const at::Tensor&, const at::Tensor&, float, float) {
  return false;
}

}  // namespace oasis::nn

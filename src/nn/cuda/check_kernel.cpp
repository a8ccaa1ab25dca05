#include "nn/cuda/check_kernel.h"

#include <ATen/ATen.h>
#include <c10/core/InferenceMode.h>
#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <vector>

#include "nn/attention/mask/block_finder.h"
#include "nn/attention/mask/tile_mask.h"
#include "nn/cuda/block_attention_cuda.h"
#include "nn/cuda/check_conv_kernels.h"
#include "nn/cuda/check_row_gradients.h"
#include "nn/cuda/check_winograd_kernels.h"
#include "nn/cuda/trial.h"
#include "nn/cuda_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn::self_check {
namespace {

constexpr double kNormEps = 1e-6;

// These sizes are not multiples of a kernel's tile size, and span more than one thread block.
constexpr std::int64_t kTokens = 5;
constexpr std::int64_t kChannels = 384;
constexpr std::int64_t kPixelChannels = 96;
constexpr TokenGrid kGrid{3, 5, 9};

/// Selects q, k or v from a packed `[B, N, 3, ...]`, as a strided view like those the model passes.
Operand part_of(const Operand& packed, std::int64_t index) {
  return {packed.exact.select(2, index), packed.on_device.select(2, index)};
}

/// Returns the dtypes of the residual stream to test: the trial's dtype, and also float32 if the
/// branches have 16 bits.
std::vector<at::ScalarType> stream_dtypes(const Trial& trial) {
  if (trial.is_16_bit()) return {trial.dtype(), at::kFloat};
  return {at::kFloat};
}

/// Head dim 32 exercises the kernels without tensor cores; 64 and 128 use tensor cores in 16 bits.
std::vector<std::int64_t> head_dims(const Trial& trial) {
  if (trial.is_16_bit()) return {32, 64, 128};
  return {32, 128};
}

/// Views `[B, T, H, W, C]` as `[B, C, T, H, W]` in channels_last_3d.
at::Tensor as_video(const at::Tensor& x) { return x.permute({0, 4, 1, 2, 3}); }

void check_modulated_norm(Trial& trial) {
  for (const at::ScalarType stream : stream_dtypes(trial)) {
    const Operand x = trial.random({2, kTokens, kChannels}, stream);
    const Operand scale = trial.random({kChannels}, stream);
    const Operand shift = trial.random({kChannels}, stream);
    trial.expect(
        "output",
        fused_layer_norm(x.on_device, scale.on_device, shift.on_device, kNormEps, trial.dtype()),
        at::layer_norm(x.exact, {kChannels}, scale.exact, shift.exact, kNormEps));
  }
}

void check_norm_rope(Trial& trial) {
  constexpr std::int64_t pairs_per_head = 64;
  const Operand packed = trial.random({2, kTokens, 3, kChannels});
  const Operand q = part_of(packed, 0), k = part_of(packed, 1);
  const Operand q_weight = trial.random({kChannels}), k_weight = trial.random({kChannels});
  const at::Tensor angles = trial.random({kTokens, 1, pairs_per_head}).exact;
  const at::Tensor rotations = at::polar(at::ones_like(angles), angles).to(at::kComplexFloat);
  const auto [queries, keys] =
      fused_norm_rope(q.on_device, k.on_device, q_weight.on_device, k_weight.on_device, kNormEps,
                      trial.upload(rotations));
  trial.expect("queries", queries, reference_norm_rope(q.exact, q_weight.exact, angles, kNormEps));
  trial.expect("keys", keys, reference_norm_rope(k.exact, k_weight.exact, angles, kNormEps));
}

void check_gated_residual(Trial& trial) {
  for (const at::ScalarType stream : stream_dtypes(trial)) {
    const Operand x = trial.random({2, kTokens, kChannels}, stream);
    const Operand branch = trial.random({2, kTokens, kChannels});
    const Operand gate = trial.random({kChannels}, stream);
    fused_add_gated(x.on_device, branch.on_device, gate.on_device);
    trial.expect("output", x.on_device, at::addcmul(x.exact, branch.exact, gate.exact));
  }
}

void check_gelu(Trial& trial) {
  const Operand x = trial.random({4099});
  fused_gelu_tanh(x.on_device);
  trial.expect("output", x.on_device, at::gelu(x.exact, "tanh"));
}

void check_norm_silu(Trial& trial) {
  for (const bool with_bias : {false, true}) {
    const Operand x = trial.random({1, 2, 3, 7, kPixelChannels});
    const Operand bias = trial.random({kPixelChannels}), gain = trial.random({kPixelChannels});
    const at::Tensor out = at::empty_like(x.on_device);
    fused_norm_silu(as_video(x.on_device), with_bias ? bias.on_device : at::Tensor(),
                    gain.on_device, as_video(out));
    trial.expect("output", out,
                 reference_norm_silu(with_bias ? x.exact + bias.exact : x.exact, gain.exact));
  }
  const Operand x = trial.random({2, 1, 3, 7, kPixelChannels}), dy = trial.random(x.exact.sizes());
  const Operand gain = trial.random({kPixelChannels});
  const at::Tensor normed = x.exact * x.exact.square().mean(-1, true).rsqrt() * gain.exact;
  const at::Tensor dx =
      reference_rms_norm_gradient(at::silu_backward(dy.exact, normed) * gain.exact, x.exact, 0);
  trial.expect(
      "dx", fused_norm_silu_backward(as_video(dy.on_device), as_video(x.on_device), gain.on_device),
      as_video(dx));
}

void check_biased_residual(Trial& trial) {
  const Operand x = trial.random({1, 2, 3, 7, kPixelChannels});
  const Operand y = trial.random(x.exact.sizes());
  const Operand bias = trial.random({kPixelChannels});
  fused_add_biased(as_video(x.on_device), bias.on_device, as_video(y.on_device));
  trial.expect("output", x.on_device, x.exact + bias.exact + y.exact);
}

/// The rolling kernel is chosen only if it fills the GPU, so this check disables it by reporting no
/// multiprocessors, and then forces it by reporting only `multiprocessors`, unless that is 0. Both
/// forward kernels share one backward pass, which is checked only once.
void check_window_variant(Trial& trial, const TokenGrid& grid, std::int64_t batch,
                          std::int64_t heads, std::int64_t head_dim, int multiprocessors) {
  const AttentionWindow window;
  const Operand packed = trial.random({batch, grid.count(), 3, heads, head_dim});
  const Operand q = part_of(packed, 0), k = part_of(packed, 1), v = part_of(packed, 2);
  const ReferenceAttention reference(q.exact, k.exact, v.exact, window_mask(grid, window));
  const auto label = [&](const char* what) {
    return fmt::format("{} for head dim {}", what, head_dim);
  };
  const WindowAttentionResult result =
      window_forward_cuda(q.on_device, k.on_device, v.on_device, grid, window, 0);
  trial.expect(label("output"), result.out, reference.output());
  trial.expect(label("log-sum-exp"), result.lse, reference.log_sum_exp());
  if (multiprocessors > 0) {
    const WindowAttentionResult rolling =
        window_forward_cuda(q.on_device, k.on_device, v.on_device, grid, window, multiprocessors);
    trial.expect(label("rolling output"), rolling.out, reference.output());
    trial.expect(label("rolling log-sum-exp"), rolling.lse, reference.log_sum_exp());
  }
  const Operand gradient = trial.random(q.exact.sizes());
  const WindowAttentionGradients found = window_backward_cuda(
      gradient.on_device, q.on_device, k.on_device, v.on_device, result, grid, window);
  const ReferenceAttention::Gradients expected = reference.gradients(gradient.exact);
  trial.expect(label("dq"), found.dq, expected.dq);
  trial.expect(label("dk"), found.dk, expected.dk);
  trial.expect(label("dv"), found.dv, expected.dv);
}

void check_window_attention(Trial& trial) {
  for (const std::int64_t head_dim : head_dims(trial)) {
    const bool tensor_cores = trial.is_16_bit() && head_dim >= 64;
    const std::int64_t batch = head_dim == 64 ? 2 : 1;
    check_window_variant(trial, kGrid, batch, 3 - batch, head_dim, tensor_cores ? 1 : 0);
    if (!tensor_cores || !trial.worst().acceptable()) continue;
    // This grid has two rows of blocks. On eight multiprocessors, the rolling kernel splits it into
    // segments of four and three frames, so that a group of warps takes a second frame.
    check_window_variant(trial, {7, 9, 9}, /*batch=*/1, /*heads=*/1, head_dim, 8);
  }
}

void check_block_attention(Trial& trial) {
  if (!trial.is_16_bit()) return;
  constexpr std::int64_t tokens = 128, heads = 2, head_dim = 128;
  const Operand q = trial.random({2, tokens, heads, head_dim});
  const Operand k = trial.random({3, tokens, heads, head_dim});
  const Operand v = trial.random({3, tokens, heads, head_dim});
  // The block mask is [heads, query blocks, key blocks]. One query block has no key blocks.
  const at::Tensor chosen =
      at::tensor({1, 0, 1, 0, 0, 0, 0, 1, 0, 0, 0, 1}).to(at::kBool).view({heads, 2, 3});
  const at::Tensor offsets = at::constant_pad_nd(chosen.sum(-1).flatten().cumsum(0), {1, 0});
  const at::Tensor blocks = chosen.nonzero().select(1, 2);
  const auto in_two_parts = [](const Operand& x) { return x.on_device.split_with_sizes({1, 2}); };
  const at::Tensor found =
      block_cuda::forward(q.on_device, in_two_parts(k), in_two_parts(v),
                          trial.upload(offsets.to(at::kInt)), trial.upload(blocks.to(at::kInt)));
  const auto as_sequence = [](const Operand& x) { return x.exact.flatten(0, 1).unsqueeze(0); };
  const ReferenceAttention reference(
      as_sequence(q), as_sequence(k), as_sequence(v),
      chosen.repeat_interleave(tokens, 1).repeat_interleave(tokens, 2));
  trial.expect("output", found, reference.output().reshape(q.exact.sizes()));
}

void check_masked_variant(Trial& trial, std::int64_t head_dim) {
  const auto label = [&](const char* what) {
    return fmt::format("{} for head dim {}", what, head_dim);
  };
  // This mask is asymmetric, needs several steps per tile, and has keys that no query attends to.
  const AttentionPattern& pattern = find_pattern("check=kx < 8 and (dx + 2 * dy + dt) % 5 < 3");
  const std::int64_t batch = head_dim == 128 ? 2 : 1;
  const Operand packed = trial.random({batch, kGrid.count(), 3, 2, head_dim});
  const Operand q = part_of(packed, 0), k = part_of(packed, 1), v = part_of(packed, 2);
  const ReferenceAttention reference(
      q.exact, k.exact, v.exact, mask_rows(pattern, kGrid, at::arange(kGrid.count(), at::kLong)));
  const TileMask by_query(pattern, kGrid, q.on_device.device());
  const TransposedTileMask by_key(pattern, kGrid, q.on_device.device());
  const WindowAttentionResult result =
      masked_forward_cuda(q.on_device, k.on_device, v.on_device, by_query);
  trial.expect(label("output"), result.out, reference.output());
  trial.expect(label("log-sum-exp"), result.lse, reference.log_sum_exp());
  const Operand gradient = trial.random(q.exact.sizes());
  const WindowAttentionGradients found = masked_backward_cuda(
      gradient.on_device, q.on_device, k.on_device, v.on_device, result, by_query, by_key);
  const ReferenceAttention::Gradients expected = reference.gradients(gradient.exact);
  trial.expect(label("dq"), found.dq, expected.dq);
  trial.expect(label("dk"), found.dk, expected.dk);
  trial.expect(label("dv"), found.dv, expected.dv);
}

void check_masked_attention(Trial& trial) {
  if (!trial.is_16_bit()) return;
  for (const std::int64_t head_dim : head_dims(trial)) check_masked_variant(trial, head_dim);
}

void check_routing_cells(Trial& trial) {
  constexpr const char* statistics[] = {"maximum", "sum", "weighted sum"};
  const AttentionWindow window;
  for (const std::int64_t head_dim : head_dims(trial)) {
    const Operand packed = trial.random({1, kGrid.count(), 2, 2, head_dim});
    const Operand q = part_of(packed, 0), k = part_of(packed, 1);
    const at::Tensor found = routing_cells(q.on_device, k.on_device, kGrid, window).cpu();
    const at::Tensor expected = reference_routing_cells(q.exact, k.exact, kGrid, window);
    for (std::int64_t i = 0; i < 3; ++i) {
      trial.expect(fmt::format("{} for head dim {}", statistics[i], head_dim), found.select(-1, i),
                   expected.select(-1, i));
    }
  }
}

void run_trial(CudaKernel kernel, Trial& trial) {
  switch (kernel) {
    case CudaKernel::modulated_norm:
      check_modulated_norm(trial);
      return check_modulated_norm_backward(trial);
    case CudaKernel::norm_rope:
      check_norm_rope(trial);
      return check_norm_rope_backward(trial);
    case CudaKernel::gated_residual:
      check_gated_residual(trial);
      return check_gated_residual_backward(trial);
    case CudaKernel::gelu:
      return check_gelu(trial);
    case CudaKernel::norm_silu:
      return check_norm_silu(trial);
    case CudaKernel::biased_residual:
      return check_biased_residual(trial);
    case CudaKernel::temporal_winograd:
      return check_temporal_winograd(trial);
    case CudaKernel::window_attention:
      return check_window_attention(trial);
    case CudaKernel::block_attention:
      return check_block_attention(trial);
    case CudaKernel::masked_attention:
      return check_masked_attention(trial);
    case CudaKernel::routing_cells:
      return check_routing_cells(trial);
    case CudaKernel::conv_epilogue:
      return check_conv_epilogue(trial);
    case CudaKernel::pixel_shuffle:
      return check_pixel_shuffle(trial);
    default:
      TORCH_CHECK(false, "frame_ops has the check of ", kernel_name(kernel));
  }
}

}  // namespace

Deviation check_kernel(CudaKernel kernel, c10::Device device) {
  const c10::InferenceMode no_autograd;
  Deviation worst;
  for (const at::ScalarType dtype : {at::kBFloat16, at::kHalf, at::kFloat}) {
    Trial trial(device, dtype);
    run_trial(kernel, trial);
    if (trial.worst().ratio > worst.ratio) worst = trial.worst();
    if (!worst.acceptable()) break;
  }
  return worst;
}

}  // namespace oasis::nn::self_check

#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/masked_attention.h"
#include "kernels/window_attention.h"
#include "nn/attention/mask/block_finder.h"
#include "nn/attention/mask/tile_mask.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn {
namespace {

kernels::TokenView view(const at::Tensor& x) {
  return {x.const_data_ptr(), x.stride(0), x.stride(1), x.stride(2)};
}

kernels::MutableTokenView mutable_view(const at::Tensor& x) {
  return {x.mutable_data_ptr(), x.stride(0), x.stride(1), x.stride(2)};
}

at::Tensor contiguous_like(const at::Tensor& q) {
  return at::empty(q.sizes(), q.options().requires_grad(false));
}

/// One float per query: `[B, heads, N]`.
at::Tensor query_floats(const at::Tensor& q) {
  return at::empty({q.size(0), q.size(2), q.size(1)},
                   q.options().dtype(at::kFloat).requires_grad(false));
}

template <class Call>
kernels::WindowPath path_for(const Call& call, const at::Tensor& q) {
  const bool fast = gpu_limits(q).tensor_cores && kernels::window_fast_supports(call);
  return fast ? kernels::WindowPath::fast : kernels::WindowPath::plain;
}

/// `x`, or a copy of it whose tokens begin on 16-byte boundaries.
at::Tensor with_aligned_tokens(const at::Tensor& x) {
  const bool aligned = reinterpret_cast<std::uintptr_t>(x.const_data_ptr()) % 16 == 0 &&
                       x.stride(0) % 8 == 0 && x.stride(1) % 8 == 0 && x.stride(2) % 8 == 0;
  return aligned ? x : x.clone(at::MemoryFormat::Contiguous);
}

kernels::MaskTiles tiles_of(const TileMask& mask) {
  const TileMask::Tables& tables = mask.tables();
  return {static_cast<int>(tables.first_step.numel() - 1),
          tables.own.const_data_ptr<int>(),
          tables.first_step.const_data_ptr<int>(),
          tables.steps.const_data_ptr<int>(),
          tables.offsets.const_data_ptr<int>(),
          static_cast<const std::uint32_t*>(tables.bits.const_data_ptr())};
}

/// Of one of attention's matrix products, for keys within the window only.
double window_product_flops(const at::Tensor& q, const AttentionWindow& window) {
  return 2.0 * static_cast<double>(q.numel() * window.frames * window.rows * window.cols);
}

/// Allocates the results, and gives the operands to `launch`.
template <class Launch>
WindowAttentionResult launch_forward(const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
                                     const TokenGrid& grid, const AttentionWindow& window,
                                     const Launch& launch) {
  require_attention_operand(q, k, grid);
  require_attention_operand(q, v, grid);
  const WindowAttentionResult result{contiguous_like(q), query_floats(q)};
  if (q.numel() == 0) return result;
  const c10::DeviceGuard device(q.device());
  const auto queries = with_unit_stride(q), keys = with_unit_stride(k),
             values = with_unit_stride(v);
  kernels::WindowForward call;
  set_sizes(call.problem, q, grid, window);
  call.q = view(queries);
  call.k = view(keys);
  call.v = view(values);
  call.o = mutable_view(result.out);
  call.lse = result.lse.mutable_data_ptr<float>();
  launch(call);
  return result;
}

template <class Launch>
WindowAttentionGradients launch_backward(const at::Tensor& grad, const at::Tensor& q,
                                         const at::Tensor& k, const at::Tensor& v,
                                         const WindowAttentionResult& forward,
                                         const TokenGrid& grid, const AttentionWindow& window,
                                         const Launch& launch) {
  require_attention_operand(q, k, grid);
  require_attention_operand(q, v, grid);
  WindowAttentionGradients gradients{contiguous_like(q), contiguous_like(q), contiguous_like(q)};
  if (q.numel() == 0) return gradients;
  const c10::DeviceGuard device(q.device());
  const auto queries = with_unit_stride(q), keys = with_unit_stride(k),
             values = with_unit_stride(v);
  const auto outputs = with_unit_stride(forward.out);
  const auto d_outputs = with_unit_stride(grad.to(q.scalar_type()));
  const auto lse = forward.lse.contiguous();
  const auto delta = query_floats(q);
  kernels::WindowBackward call;
  set_sizes(call.problem, q, grid, window);
  call.q = view(queries);
  call.k = view(keys);
  call.v = view(values);
  call.o = view(outputs);
  call.d_o = view(d_outputs);
  call.lse = lse.const_data_ptr<float>();
  call.delta = delta.mutable_data_ptr<float>();
  call.dq = mutable_view(gradients.dq);
  call.dk = mutable_view(gradients.dk);
  call.dv = mutable_view(gradients.dv);
  launch(call);
  return gradients;
}

/// `multiprocessors` replaces the GPU's own count in the choice between the two tensor-core
/// kernels.
WindowAttentionResult window_forward_cuda(const at::Tensor& q, const at::Tensor& k,
                                          const at::Tensor& v, const TokenGrid& grid,
                                          const AttentionWindow& window,
                                          std::optional<int> multiprocessors) {
  return launch_forward(q, k, v, grid, window, [&](kernels::WindowForward& call) {
    const GpuLimits limits = gpu_limits(q);
    call.multiprocessors = multiprocessors.value_or(limits.multiprocessors);
    call.shared_bytes = limits.shared_bytes;
    const at::Tensor& out = q;  // of the same size
    OASIS_RECORD_KERNEL("window_forward", q, k, v, out, 2 * window_product_flops(q, window));
    kernels::window_attention_forward(call, path_for(call, q), kernel_stream(q));
  });
}

}  // namespace

std::optional<WindowAttentionResult> try_window_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v, const TokenGrid& grid,
                                                        const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::window_attention, q.device())) return std::nullopt;
  return window_forward_cuda(q, k, v, grid, window, std::nullopt);
}

std::optional<WindowAttentionGradients> try_window_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TokenGrid& grid, const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::window_attention, q.device())) return std::nullopt;
  return launch_backward(grad, q, k, v, forward, grid, window, [&](const auto& call) {
    // The second q, k and v stand for their gradients.
    OASIS_RECORD_KERNEL("window_backward", grad, forward.out, q, k, v, q, k, v,
                        5 * window_product_flops(q, window));
    kernels::window_attention_backward(call, path_for(call, q), kernel_stream(q));
  });
}

std::optional<WindowAttentionResult> try_masked_forward(const at::Tensor& q, const at::Tensor& k,
                                                        const at::Tensor& v,
                                                        const TileMask& by_query) {
  if (!kernel_enabled(CudaKernel::masked_attention, q.device())) return std::nullopt;
  return launch_forward(with_aligned_tokens(q), with_aligned_tokens(k), with_aligned_tokens(v),
                        by_query.grid(), {}, [&](const auto& call) {
                          kernels::masked_attention_forward(call, tiles_of(by_query),
                                                            kernel_stream(q));
                        });
}

std::optional<WindowAttentionGradients> try_masked_backward(
    const at::Tensor& grad, const at::Tensor& q, const at::Tensor& k, const at::Tensor& v,
    const WindowAttentionResult& forward, const TileMask& by_query, const TileMask& by_key) {
  if (!kernel_enabled(CudaKernel::masked_attention, q.device())) return std::nullopt;
  return launch_backward(with_aligned_tokens(grad), with_aligned_tokens(q), with_aligned_tokens(k),
                         with_aligned_tokens(v), forward, by_query.grid(), {},
                         [&](const auto& call) {
                           kernels::masked_attention_backward(call, tiles_of(by_query),
                                                              tiles_of(by_key), kernel_stream(q));
                         });
}

namespace self_check {
namespace {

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
  const WindowAttentionGradients found =
      try_window_backward(gradient.on_device, q.on_device, k.on_device, v.on_device, result, grid,
                          window)
          .value_or(WindowAttentionGradients());
  const ReferenceAttention::Gradients expected = reference.gradients(gradient.exact);
  trial.expect(label("dq"), found.dq, expected.dq);
  trial.expect(label("dk"), found.dk, expected.dk);
  trial.expect(label("dv"), found.dv, expected.dv);
}

void check_masked_variant(Trial& trial, std::int64_t head_dim) {
  const auto label = [&](const char* what) {
    return fmt::format("{} for head dim {}", what, head_dim);
  };
  // This mask is asymmetric, needs several steps per tile, and has keys that no query attends to.
  const AttentionPattern& pattern = find_pattern("check=kx < 8 and (dx + 2 * dy + dt) % 5 < 3");
  const std::int64_t batch = head_dim == 128 ? 2 : 1;
  const Operand packed = trial.random({batch, kTrialGrid.count(), 3, 2, head_dim});
  const Operand q = part_of(packed, 0), k = part_of(packed, 1), v = part_of(packed, 2);
  const ReferenceAttention reference(
      q.exact, k.exact, v.exact,
      mask_rows(pattern, kTrialGrid, at::arange(kTrialGrid.count(), at::kLong)));
  const TileMask by_query(pattern, kTrialGrid, q.on_device.device());
  const TransposedTileMask by_key(pattern, kTrialGrid, q.on_device.device());
  const WindowAttentionResult result =
      try_masked_forward(q.on_device, k.on_device, v.on_device, by_query)
          .value_or(WindowAttentionResult());
  trial.expect(label("output"), result.out, reference.output());
  trial.expect(label("log-sum-exp"), result.lse, reference.log_sum_exp());
  const Operand gradient = trial.random(q.exact.sizes());
  const WindowAttentionGradients found =
      try_masked_backward(gradient.on_device, q.on_device, k.on_device, v.on_device, result,
                          by_query, by_key)
          .value_or(WindowAttentionGradients());
  const ReferenceAttention::Gradients expected = reference.gradients(gradient.exact);
  trial.expect(label("dq"), found.dq, expected.dq);
  trial.expect(label("dk"), found.dk, expected.dk);
  trial.expect(label("dv"), found.dv, expected.dv);
}

}  // namespace

void check_window_attention(Trial& trial) {
  for (const std::int64_t head_dim : trial.head_dims()) {
    const bool tensor_cores = trial.is_16_bit() && head_dim >= 64;
    const std::int64_t batch = head_dim == 64 ? 2 : 1;
    check_window_variant(trial, kTrialGrid, batch, 3 - batch, head_dim, tensor_cores ? 1 : 0);
    if (!tensor_cores || !trial.worst().acceptable()) continue;
    // This grid has two rows of blocks. On eight multiprocessors, the rolling kernel splits it into
    // segments of four and three frames, so that a group of warps takes a second frame.
    check_window_variant(trial, {7, 9, 9}, /*batch=*/1, /*heads=*/1, head_dim, 8);
  }
}

void check_masked_attention(Trial& trial) {
  if (!trial.is_16_bit()) return;
  for (const std::int64_t head_dim : trial.head_dims()) check_masked_variant(trial, head_dim);
}

}  // namespace self_check
}  // namespace oasis::nn

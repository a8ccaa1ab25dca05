#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/routing_cells.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn {

std::optional<at::Tensor> try_routing_cells(const at::Tensor& q, const at::Tensor& k,
                                            const TokenGrid& grid, const AttentionWindow& window) {
  if (!kernel_enabled(CudaKernel::routing_cells, q.device())) return std::nullopt;
  require_attention_operand(q, k, grid);
  check_window(window);
  const c10::DeviceGuard device(q.device());
  const auto queries = with_unit_stride(q);
  const auto keys = with_unit_stride(k);
  auto cells = at::empty(
      {q.size(0), q.size(2), q.size(1), kernels::kRoutingCells, kernels::kFloatsPerRoutingCell},
      q.options().dtype(at::kFloat).requires_grad(false));
  const auto operand = [](const at::Tensor& x) {
    return kernels::TokenView{x.const_data_ptr(), x.stride(0), x.stride(1), x.stride(2)};
  };
  kernels::RoutingCellsProblem problem{};
  set_sizes(problem, q, grid, window);
  problem.q = operand(queries);
  problem.k = operand(keys);
  // Routing leaves the tensor-core kernel out until kernels_device_test has passed it on a GPU.
  kernels::routing_cells_plain(problem, cells.mutable_data_ptr<float>(), kernel_stream(q));
  return cells;
}

void self_check::check_routing_cells(Trial& trial) {
  constexpr const char* statistics[] = {"maximum", "sum", "weighted sum"};
  const AttentionWindow window;
  for (const std::int64_t head_dim : trial.head_dims()) {
    const Operand packed = trial.random({1, kTrialGrid.count(), 2, 2, head_dim});
    const Operand q = part_of(packed, 0), k = part_of(packed, 1);
    const at::Tensor found = try_routing_cells(q.on_device, k.on_device, kTrialGrid, window)
                                 .value_or(at::Tensor())
                                 .cpu();
    const at::Tensor expected = reference_routing_cells(q.exact, k.exact, kTrialGrid, window);
    for (std::int64_t i = 0; i < 3; ++i) {
      trial.expect(fmt::format("{} for head dim {}", statistics[i], head_dim), found.select(-1, i),
                   expected.select(-1, i));
    }
  }
}

}  // namespace oasis::nn

#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/routing_cells.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda_kernels.h"

namespace oasis::nn {

at::Tensor routing_cells(const at::Tensor& q, const at::Tensor& k, const TokenGrid& grid,
                         const AttentionWindow& window) {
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
  const auto launch =
      gpu_limits(q).tensor_cores ? kernels::routing_cells : kernels::routing_cells_plain;
  launch(problem, cells.mutable_data_ptr<float>(), kernel_stream(q));
  return cells;
}

}  // namespace oasis::nn

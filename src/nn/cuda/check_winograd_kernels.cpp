#include "nn/cuda/check_winograd_kernels.h"

#include <ATen/ATen.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "nn/cuda/winograd_kernels.h"
#include "nn/self_check/references.h"

namespace oasis::nn::self_check {
namespace {

/// Multiplies the row-major `matrix` by `x` `[frames, H, W, C]` along the frame dimension.
at::Tensor mixed_frames(const std::vector<double>& matrix, const at::Tensor& x) {
  return at::tensordot(at::tensor(matrix, at::kDouble).view({-1, x.size(0)}), x, {1}, {0});
}

at::Tensor reference_planes(const at::Tensor& context, const at::Tensor& activated) {
  return mixed_frames({4, 0,  -5, 0,  1, 0,  //
                       0, -4, -4, 1,  1, 0,  //
                       0, 4,  -4, -1, 1, 0,  //
                       0, -2, -1, 2,  1, 0,  //
                       0, 2,  -1, -2, 1, 0,  //
                       0, 4,  0,  -5, 0, 1},
                      at::cat({context, activated}));
}

at::Tensor reference_frames(const at::Tensor& products) {
  return mixed_frames({1, 1, 1,  1, 1,  0,  //
                       0, 1, -1, 2, -2, 0,  //
                       0, 1, 1,  4, 4,  0,  //
                       0, 1, -1, 8, -8, 1},
                      products);
}

/// Views `[T, H, W, C]` as `[1, C, T, H, W]`.
at::Tensor as_one_clip(const Operand& x) { return x.on_device.movedim(3, 0).unsqueeze(0); }

}  // namespace

void check_temporal_winograd(Trial& trial) {
  if (!trial.is_16_bit()) return;
  // The 11 chunks of 8 channels divide unevenly among the four lanes of a pixel: 3, 3, 3 and 2.
  constexpr std::int64_t channels = 88;
  const auto frames = [&](std::int64_t count, at::ScalarType dtype) {
    return trial.random({count, 3, 13, channels}, dtype);
  };
  const Operand gain = trial.random({channels}), bias = trial.random({channels});
  const auto expect_planes = [&](const std::string& kernel, const TemporalPlanes& planes,
                                 const Operand& context, const at::Tensor& input) {
    const at::Tensor activated = reference_norm_silu(input, gain.exact);
    trial.expect("planes " + kernel, at::cat(planes).movedim(1, 3),
                 reference_planes(context.exact, activated));
    trial.expect("context " + kernel, context.on_device, activated.narrow(0, 2, 2));
  };
  const Operand x = frames(4, trial.dtype()), first_context = frames(2, trial.dtype());
  expect_planes("of the input",
                fused_winograd_input(as_one_clip(x), gain.on_device, as_one_clip(first_context)),
                first_context, x.exact);

  const Operand products = frames(6, at::kHalf), out = frames(4, trial.dtype());
  TemporalPlanes planes;
  std::ranges::copy(products.on_device.movedim(3, 1).split(1), planes.begin());
  const Fp16WinogradLayer layer{{}, {}, 0.25, bias.on_device};
  const at::Tensor convolved = 0.25 * reference_frames(products.exact) + bias.exact;
  fused_winograd_output(planes, layer, as_one_clip(x), as_one_clip(out));
  trial.expect("output", out.on_device, convolved + x.exact);

  const Operand second_context = frames(2, trial.dtype());
  fused_winograd_between(planes, layer, gain.on_device, as_one_clip(second_context));
  expect_planes("between convolutions", planes, second_context, convolved);
}

}  // namespace oasis::nn::self_check

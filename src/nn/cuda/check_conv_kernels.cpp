#include "nn/cuda/check_conv_kernels.h"

#include <ATen/ATen.h>

#include <cstdint>

#include "nn/cuda/conv_kernels.h"

namespace oasis::nn::self_check {
namespace {

/// With 24 channels this exercises the vectorised kernel, and with 3 the scalar one.
void check_epilogue_variant(Trial& trial, ConvActivation activation, std::int64_t channels,
                            at::ScalarType out_dtype) {
  const Operand sums = trial.random({5, 19, channels});
  const Operand bias = trial.random({channels}), slopes = trial.random({channels});
  const Operand residual = trial.random(sums.exact.sizes(), out_dtype);
  // The outputs are channel slices of wider images, as in ESRGAN's dense blocks.
  const at::Tensor out = trial.random({5, 19, 2 * channels}, out_dtype).on_device.chunk(2, 2)[1];
  const at::Tensor again = trial.random({5, 19, 3 * channels}).on_device.chunk(3, 2)[0];
  fused_conv_epilogue({sums.on_device, out, bias.on_device, slopes.on_device, 1, activation,
                       residual.on_device, again});
  const at::Tensor y = sums.exact + bias.exact;
  at::Tensor expected = at::where(y < 0, y * slopes.exact, y) + residual.exact;
  if (activation == ConvActivation::silu) expected = at::silu(y) + residual.exact;
  if (activation == ConvActivation::gate) expected = (y + residual.exact) * (y.sigmoid() - 0.5);
  trial.expect("output", out, expected);
  trial.expect("second output", again, expected);
}

}  // namespace

void check_conv_epilogue(Trial& trial) {
  check_epilogue_variant(trial, ConvActivation::prelu, 24, at::kFloat);
  check_epilogue_variant(trial, ConvActivation::prelu, 3, at::kFloat);
  check_epilogue_variant(trial, ConvActivation::silu, 3, trial.dtype());
  check_epilogue_variant(trial, ConvActivation::gate, 24, trial.dtype());
  const Operand x = trial.random({5, 19, 24});
  fused_conv_epilogue({.sums = x.on_device, .out = x.on_device, .slope = 0.25});
  trial.expect("output in place", x.on_device, at::leaky_relu(x.exact, 0.25));
}

void check_pixel_shuffle(Trial& trial) {
  constexpr std::int64_t height = 2, width = 45;
  for (const std::int64_t scale : {3, 4}) {
    const Operand details = trial.random({height, width, 48}, at::kFloat);
    const Operand base = scale == 4 ? trial.random({height, width, 3}) : Operand();
    const at::Tensor result =
        trial.random({3, 2, scale * height, scale * width}, at::kFloat).on_device.select(1, 1);
    fused_pixel_shuffle(details.on_device, base.on_device, result, 2, -1);
    at::Tensor sum =
        at::pixel_shuffle(details.exact.narrow(2, 0, 3 * scale * scale).permute({2, 0, 1}), scale);
    if (base.exact.defined()) sum = sum + repeated_pixels(base.exact.permute({2, 0, 1}), scale);
    trial.expect("output", result, 2 * sum - 1);
  }
}

}  // namespace oasis::nn::self_check

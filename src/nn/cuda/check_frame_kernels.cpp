#include "nn/cuda/check_frame_kernels.h"

#include <ATen/ATen.h>

#include <cmath>
#include <cstdint>
#include <limits>

#include "nn/color/color_steps.h"
#include "nn/color/yuv420_paths.h"
#include "nn/cuda/frame_kernels.h"

namespace oasis::nn::self_check {
namespace {

/// Codes in rows that are longer than the plane's.
Operand random_codes(Trial& trial, std::int64_t height, std::int64_t width, int depth) {
  const double top = (1 << depth) - 1;
  const at::Tensor codes = (trial.random({height, width + 3}).exact.sigmoid() * top).round();
  return {codes.narrow(1, 0, width),
          trial.upload(codes.to(depth == 8 ? at::kByte : at::kShort)).narrow(1, 0, width)};
}

void check_yuv_format(Trial& trial, const YuvFormat& format) {
  constexpr std::int64_t height = 19, width = 67;
  constexpr double code_tolerance = 1.25;  // rounding takes 0.5
  const kernels::YuvCoefficients coefficients = yuv_coefficients(format);
  const Operand y = random_codes(trial, height, width, format.depth);
  const Operand u = random_codes(trial, (height + 1) / 2, (width + 1) / 2, format.depth);
  const Operand v = random_codes(trial, (height + 1) / 2, (width + 1) / 2, format.depth);
  const YuvPlanes planes{y.on_device, u.on_device, v.on_device};
  trial.expect("RGB", fused_yuv_to_rgb(planes, coefficients),
               yuv_to_rgb_by_operators({y.exact, u.exact, v.exact}, coefficients));

  const Operand rgb = trial.random({3, height, width});
  fused_rgb_to_yuv(rgb.on_device, coefficients, planes);
  const YuvPlanes expected = rgb_to_yuv_by_operators(rgb.exact, coefficients);
  trial.expect_within("Y", planes.y, expected.y, code_tolerance);
  trial.expect_within("U", planes.u, expected.u, code_tolerance);
  trial.expect_within("V", planes.v, expected.v, code_tolerance);
}

/// 24 channels take vectors, and 3 do not.
void check_epilogue_variant(Trial& trial, ConvActivation activation, std::int64_t channels,
                            at::ScalarType out_dtype) {
  const Operand sums = trial.random({5, 19, channels});
  const Operand bias = trial.random({channels}), slopes = trial.random({channels});
  const Operand residual = trial.random(sums.exact.sizes(), out_dtype);
  // Parts of wider images, as in dense blocks.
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

at::Tensor repeated_pixels(const at::Tensor& planes, std::int64_t scale) {
  return planes.repeat_interleave(scale, 1).repeat_interleave(scale, 2);
}

}  // namespace

void check_yuv420(Trial& trial) {
  check_yuv_format(trial, {});
  check_yuv_format(trial, {.matrix = 9, .full_range = true, .depth = 10, .chroma_location = 4});
}

void check_color_fix(Trial& trial) {
  // In float64 these steps take LibTorch's operators.
  for (const std::int64_t scale : {3, 4}) {
    const Operand cells = trial.random({3, 3, 45});
    const Operand pixels = trial.random({3, 3 * scale, 45 * scale});
    const bool clamps = scale == 4;
    trial.expect("errors", fused_cell_errors(cells.on_device, pixels.on_device),
                 cell_errors(cells.exact, pixels.exact));
    trial.expect("blur", fused_binomial_blur(pixels.on_device, scale),
                 binomial_blur(pixels.exact, scale));
    trial.expect("sum", fused_add_cells(cells.on_device, pixels.on_device, clamps),
                 add_cells(cells.exact, pixels.exact, clamps));
  }
}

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

void check_overflow_guard(Trial& trial) {
  constexpr std::int64_t scale = 3;
  constexpr double infinity = std::numeric_limits<double>::infinity();
  const Operand source = trial.random({3, 2, 45});
  const at::Tensor values = trial.random({3, 2 * scale, 45 * scale}).exact;
  const at::Tensor damaged = values.masked_fill(values.abs() > 0.5, std::nan(""))
                                 .masked_fill(values > 1, infinity)
                                 .masked_fill(values < -1, -infinity);
  const at::Tensor pixels = trial.upload(damaged.to(at::kFloat));
  const at::Tensor expected =
      at::where(damaged.isfinite(), damaged, repeated_pixels(source.exact, scale));
  for (const double intact : {0.0, 1.0}) {  // the first pass leaves nothing to replace
    const at::Tensor flag = trial.upload(at::ones({1}, at::kFloat));
    fused_replace_non_finite(pixels, source.on_device, flag);
    trial.expect("output", pixels, expected);
    trial.expect("flag", flag, at::full({1}, intact, at::kDouble));
  }
}

}  // namespace oasis::nn::self_check

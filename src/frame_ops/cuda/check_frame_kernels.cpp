#include "frame_ops/cuda/check_frame_kernels.h"

#include <ATen/ATen.h>

#include <cmath>
#include <cstdint>
#include <limits>

#include "frame_ops/color/color_steps.h"
#include "frame_ops/color/yuv420_paths.h"
#include "frame_ops/cuda/frame_kernels.h"

namespace oasis::frame_ops {
namespace {

using nn::self_check::Operand;

/// Returns a plane of random samples whose row stride is larger than its width.
Operand random_codes(Trial& trial, std::int64_t height, std::int64_t width, int depth) {
  const double top = (1 << depth) - 1;
  const at::Tensor codes = (trial.random({height, width + 3}).exact.sigmoid() * top).round();
  return {codes.narrow(1, 0, width),
          trial.upload(codes.to(depth == 8 ? at::kByte : at::kShort)).narrow(1, 0, width)};
}

void check_yuv_format(Trial& trial, const YuvFormat& format) {
  constexpr std::int64_t height = 19, width = 67;
  constexpr double code_tolerance = 1.25;  // In code values; rounding alone accounts for 0.5.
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

}  // namespace

void check_yuv420(Trial& trial) {
  check_yuv_format(trial, {});
  check_yuv_format(trial, {.matrix = 9, .full_range = true, .depth = 10, .chroma_location = 4});
}

void check_color_fix(Trial& trial) {
  // The reference values are float64, for which these functions use LibTorch's operators.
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
      at::where(damaged.isfinite(), damaged, nn::self_check::repeated_pixels(source.exact, scale));
  // The first pass repairs `pixels` in place and clears the flag. The second finds nothing to
  // replace, so its flag stays 1.
  for (const double intact : {0.0, 1.0}) {
    const at::Tensor flag = trial.upload(at::ones({1}, at::kFloat));
    fused_replace_non_finite(pixels, source.on_device, flag);
    trial.expect("output", pixels, expected);
    trial.expect("flag", flag, at::full({1}, intact, at::kDouble));
  }
}

}  // namespace oasis::frame_ops

#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include <cmath>
#include <cstdint>
#include <limits>

#include "frame_ops/color/color_steps.h"
#include "frame_ops/color/yuv420_paths.h"
#include "frame_ops/cuda/check_kernel.h"
#include "frame_ops/custom_kernels.h"
#include "kernels/color_fix.h"
#include "kernels/overflow_guard.h"
#include "kernels/yuv420.h"
#include "nn/cuda/kernel_device.h"

namespace oasis::frame_ops {
namespace {

int int_size(const at::Tensor& x, std::int64_t axis) { return static_cast<int>(x.size(axis)); }

kernels::CellShape cell_shape(const at::Tensor& cells, const at::Tensor& pixels) {
  return {int_size(cells, 0), int_size(cells, 1), int_size(cells, 2),
          int_size(pixels, 2) / int_size(cells, 2)};
}

bool color_kernels_take(const at::Tensor& x) {
  constexpr std::int64_t most_planes = 65535;
  return x.numel() / (x.size(-2) * x.size(-1)) <= most_planes &&
         any_kernel_enabled(nn::CudaKernel::color_fix, x.device());
}

}  // namespace

std::optional<at::Tensor> try_yuv_to_rgb(const YuvPlanes& planes,
                                         const kernels::YuvCoefficients& coefficients) {
  if (!any_kernel_enabled(nn::CudaKernel::yuv420, planes.y.device())) return std::nullopt;
  const c10::DeviceGuard device(planes.y.device());
  at::Tensor rgb =
      at::empty({3, planes.y.size(0), planes.y.size(1)}, planes.y.options().dtype(at::kFloat));
  kernels::yuv_to_rgb(yuv_image(planes), coefficients,
                      {rgb.mutable_data_ptr<float>(), rgb.stride(0), rgb.stride(1)},
                      nn::kernel_stream(rgb));
  return rgb;
}

bool try_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                    const YuvPlanes& planes) {
  if (!any_kernel_enabled(nn::CudaKernel::yuv420, rgb.device())) return false;
  const c10::DeviceGuard device(rgb.device());
  kernels::rgb_to_yuv({rgb.const_data_ptr<float>(), rgb.stride(0), rgb.stride(1)}, coefficients,
                      yuv_image(planes), nn::kernel_stream(rgb));
  return true;
}

std::optional<at::Tensor> try_cell_errors(const at::Tensor& cells, const at::Tensor& pixels) {
  if (!color_kernels_take(cells)) return std::nullopt;
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor errors = at::empty(cells.sizes(), cells.options());
  kernels::cell_errors(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                       cell_shape(cells, pixels), errors.mutable_data_ptr<float>(),
                       nn::kernel_stream(cells));
  return errors;
}

std::optional<at::Tensor> try_binomial_blur(const at::Tensor& planes, std::int64_t reach) {
  if (!color_kernels_take(planes)) return std::nullopt;
  const c10::DeviceGuard device(planes.device());
  const at::Tensor in = planes.contiguous().flatten(0, -3);
  at::Tensor out = at::empty(planes.sizes(), planes.options());
  kernels::binomial_blur(in.const_data_ptr<float>(), int_size(in, 0), int_size(in, 1),
                         int_size(in, 2), static_cast<int>(reach), out.mutable_data_ptr<float>(),
                         nn::kernel_stream(in));
  return out;
}

std::optional<at::Tensor> try_add_cells(const at::Tensor& cells, const at::Tensor& pixels,
                                        bool clamps) {
  if (!color_kernels_take(cells)) return std::nullopt;
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor sum = at::empty(pixels.sizes(), pixels.options());
  kernels::add_cells(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                     cell_shape(cells, pixels), clamps, sum.mutable_data_ptr<float>(),
                     nn::kernel_stream(cells));
  return sum;
}

bool try_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                            const at::Tensor& intact) {
  if (!any_kernel_enabled(nn::CudaKernel::overflow_guard, pixels.device())) return false;
  const c10::DeviceGuard device(pixels.device());
  const at::Tensor cells = source.contiguous().flatten(0, -2);
  kernels::replace_non_finite(pixels.mutable_data_ptr<float>(), cells.const_data_ptr<float>(),
                              int_size(cells, 0), int_size(cells, 1),
                              int_size(pixels, -1) / int_size(cells, 1),
                              intact.mutable_data_ptr<float>(), nn::kernel_stream(pixels));
  return true;
}

namespace {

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
  trial.expect("RGB", try_yuv_to_rgb(planes, coefficients),
               yuv_to_rgb_by_operators({y.exact, u.exact, v.exact}, coefficients));

  const Operand rgb = trial.random({3, height, width});
  try_rgb_to_yuv(rgb.on_device, coefficients, planes);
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
    trial.expect("errors", try_cell_errors(cells.on_device, pixels.on_device),
                 cell_errors(cells.exact, pixels.exact));
    trial.expect("blur", try_binomial_blur(pixels.on_device, scale),
                 binomial_blur(pixels.exact, scale));
    trial.expect("sum", try_add_cells(cells.on_device, pixels.on_device, clamps),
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
    try_replace_non_finite(pixels, source.on_device, flag);
    trial.expect("output", pixels, expected);
    trial.expect("flag", flag, at::full({1}, intact, at::kDouble));
  }
}

}  // namespace oasis::frame_ops

#include "nn/cuda/frame_kernels.h"

#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/color_fix.h"
#include "kernels/conv_epilogue.h"
#include "kernels/overflow_guard.h"
#include "kernels/pixel_shuffle.h"
#include "kernels/yuv420.h"
#include "nn/color/yuv420_paths.h"
#include "nn/cuda/kernel_call.h"

namespace oasis::nn {
namespace {

int int_size(const at::Tensor& x, std::int64_t axis) { return static_cast<int>(x.size(axis)); }

void* data_or_null(const at::Tensor& x) { return x.defined() ? x.data_ptr() : nullptr; }

kernels::CellShape cell_shape(const at::Tensor& cells, const at::Tensor& pixels) {
  return {int_size(cells, 0), int_size(cells, 1), int_size(cells, 2),
          int_size(pixels, 2) / int_size(cells, 2)};
}

/// Elements from one pixel of `[H, W, C]` to the next; 0 if undefined.
std::int64_t pixel_stride(const at::Tensor& image) {
  return image.defined() ? image.stride(image.size(1) == 1 ? 0 : 1) : 0;
}

kernels::EpilogueActivation epilogue_activation(ConvActivation activation) {
  if (activation == ConvActivation::silu) return kernels::EpilogueActivation::silu;
  return activation == ConvActivation::gate ? kernels::EpilogueActivation::gate
                                            : kernels::EpilogueActivation::prelu;
}

}  // namespace

at::Tensor fused_yuv_to_rgb(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients) {
  const c10::DeviceGuard device(planes.y.device());
  at::Tensor rgb =
      at::empty({3, planes.y.size(0), planes.y.size(1)}, planes.y.options().dtype(at::kFloat));
  kernels::yuv_to_rgb(yuv_image(planes), coefficients,
                      {rgb.mutable_data_ptr<float>(), rgb.stride(0), rgb.stride(1)},
                      kernel_stream(rgb));
  return rgb;
}

void fused_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                      const YuvPlanes& planes) {
  const c10::DeviceGuard device(rgb.device());
  kernels::rgb_to_yuv({rgb.const_data_ptr<float>(), rgb.stride(0), rgb.stride(1)}, coefficients,
                      yuv_image(planes), kernel_stream(rgb));
}

at::Tensor fused_cell_errors(const at::Tensor& cells, const at::Tensor& pixels) {
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor errors = at::empty(cells.sizes(), cells.options());
  kernels::cell_errors(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                       cell_shape(cells, pixels), errors.mutable_data_ptr<float>(),
                       kernel_stream(cells));
  return errors;
}

at::Tensor fused_binomial_blur(const at::Tensor& planes, std::int64_t reach) {
  const c10::DeviceGuard device(planes.device());
  const at::Tensor in = planes.contiguous().flatten(0, -3);
  at::Tensor out = at::empty(planes.sizes(), planes.options());
  kernels::binomial_blur(in.const_data_ptr<float>(), int_size(in, 0), int_size(in, 1),
                         int_size(in, 2), static_cast<int>(reach), out.mutable_data_ptr<float>(),
                         kernel_stream(in));
  return out;
}

at::Tensor fused_add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps) {
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor sum = at::empty(pixels.sizes(), pixels.options());
  kernels::add_cells(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                     cell_shape(cells, pixels), clamps, sum.mutable_data_ptr<float>(),
                     kernel_stream(cells));
  return sum;
}

bool epilogue_kernel_takes(const EpilogueOperands& operands) {
  const at::Tensor& sums = operands.sums;
  const at::ScalarType dtype = sums.scalar_type(), out_dtype = operands.out.scalar_type();
  const auto is_image = [&](const at::Tensor& x, at::ScalarType wanted) {
    return !x.defined() ||
           (x.sizes() == sums.sizes() && x.scalar_type() == wanted && x.device() == sums.device() &&
            x.stride(2) == 1 && (x.size(0) == 1 || x.stride(0) == x.size(1) * pixel_stride(x)));
  };
  const auto is_per_channel = [&](const at::Tensor& x) {
    return !x.defined() || (x.numel() == sums.size(2) && x.scalar_type() == dtype &&
                            x.device() == sums.device() && x.is_contiguous());
  };
  return (dtype == at::kFloat || dtype == at::kHalf || dtype == at::kBFloat16) &&
         (out_dtype == dtype || out_dtype == at::kFloat) && sums.is_contiguous() &&
         is_image(operands.out, out_dtype) && is_image(operands.residual, out_dtype) &&
         is_image(operands.again, dtype) && is_per_channel(operands.bias) &&
         is_per_channel(operands.slopes);
}

void fused_conv_epilogue(const EpilogueOperands& operands) {
  const at::Tensor& sums = operands.sums;
  const c10::DeviceGuard device(sums.device());
  kernels::conv_epilogue({.element = kernel_element(sums.scalar_type()),
                          .pixels = sums.size(0) * sums.size(1),
                          .channels = int_size(sums, 2),
                          .activation = epilogue_activation(operands.activation),
                          .sums = sums.const_data_ptr(),
                          .bias = data_or_null(operands.bias),
                          .slopes = data_or_null(operands.slopes),
                          .slope = static_cast<float>(operands.slope),
                          .float_out = operands.out.scalar_type() == at::kFloat,
                          .residual = data_or_null(operands.residual),
                          .residual_stride = pixel_stride(operands.residual),
                          .out = operands.out.mutable_data_ptr(),
                          .out_stride = pixel_stride(operands.out),
                          .again = data_or_null(operands.again),
                          .again_stride = pixel_stride(operands.again)},
                         kernel_stream(sums));
}

void fused_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                         const at::Tensor& result, float gain, float offset) {
  const c10::DeviceGuard device(details.device());
  const at::Tensor from = details.contiguous();
  const at::Tensor base = pixels.defined() ? pixels.contiguous() : pixels;
  kernels::pixel_shuffle(
      {.height = int_size(from, 0),
       .width = int_size(from, 1),
       .colors = int_size(result, 0),
       .scale = int_size(result, 2) / int_size(from, 1),
       .details = from.const_data_ptr<float>(),
       .detail_channels = int_size(from, 2),
       .base_element = kernel_element(base.defined() ? base.scalar_type() : at::kFloat),
       .base = data_or_null(base),
       .gain = gain,
       .offset = offset,
       .out = result.mutable_data_ptr<float>(),
       .plane_stride = result.stride(0),
       .row_stride = result.stride(1)},
      kernel_stream(from));
}

void fused_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                              const at::Tensor& intact) {
  const c10::DeviceGuard device(pixels.device());
  const at::Tensor cells = source.contiguous().flatten(0, -2);
  kernels::replace_non_finite(pixels.mutable_data_ptr<float>(), cells.const_data_ptr<float>(),
                              int_size(cells, 0), int_size(cells, 1),
                              int_size(pixels, -1) / int_size(cells, 1),
                              intact.mutable_data_ptr<float>(), kernel_stream(pixels));
}

}  // namespace oasis::nn

#include "nn/cuda/conv_kernels.h"

#include <c10/core/DeviceGuard.h>

#include "kernels/conv_epilogue.h"
#include "kernels/pixel_shuffle.h"
#include "nn/cuda/kernel_call.h"

namespace oasis::nn {
namespace {

int int_size(const at::Tensor& x, std::int64_t axis) { return static_cast<int>(x.size(axis)); }

void* data_or_null(const at::Tensor& x) { return x.defined() ? x.data_ptr() : nullptr; }

/// Returns the number of elements from one pixel of `[H, W, C]` to the next, or 0 if `image` is
/// undefined.
std::int64_t pixel_stride(const at::Tensor& image) {
  return image.defined() ? image.stride(image.size(1) == 1 ? 0 : 1) : 0;
}

kernels::EpilogueActivation epilogue_activation(ConvActivation activation) {
  if (activation == ConvActivation::silu) return kernels::EpilogueActivation::silu;
  return activation == ConvActivation::gate ? kernels::EpilogueActivation::gate
                                            : kernels::EpilogueActivation::prelu;
}

}  // namespace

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
  OASIS_RECORD_KERNEL("conv_epilogue", sums, operands.out, operands.residual, operands.again);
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
  OASIS_RECORD_KERNEL("pixel_shuffle", from, base, result);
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

}  // namespace oasis::nn

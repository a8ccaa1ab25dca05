#include <ATen/ATen.h>
#include <c10/core/DeviceGuard.h>

#include "kernels/conv_epilogue.h"
#include "kernels/pixel_shuffle.h"
#include "nn/cuda/kernel_call.h"
#include "nn/cuda/trial.h"
#include "nn/custom_kernels.h"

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
  return kernel_dtype(dtype) && (out_dtype == dtype || out_dtype == at::kFloat) &&
         sums.is_contiguous() && is_image(operands.out, out_dtype) &&
         is_image(operands.residual, out_dtype) && is_image(operands.again, dtype) &&
         is_per_channel(operands.bias) && is_per_channel(operands.slopes);
}

}  // namespace

bool try_conv_epilogue(const EpilogueOperands& operands) {
  if (!kernel_enabled(CudaKernel::conv_epilogue, operands.sums.device()) ||
      !epilogue_kernel_takes(operands)) {
    return false;
  }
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
  return true;
}

bool try_pixel_shuffle(const at::Tensor& details, const at::Tensor& pixels,
                       const at::Tensor& result, float gain, float offset) {
  if (result.stride(2) != 1 || !kernel_enabled(CudaKernel::pixel_shuffle, details.device())) {
    return false;
  }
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
  return true;
}

namespace self_check {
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
  try_conv_epilogue({sums.on_device, out, bias.on_device, slopes.on_device, 1, activation,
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
  try_conv_epilogue({.sums = x.on_device, .out = x.on_device, .slope = 0.25});
  trial.expect("output in place", x.on_device, at::leaky_relu(x.exact, 0.25));
}

void check_pixel_shuffle(Trial& trial) {
  constexpr std::int64_t height = 2, width = 45;
  for (const std::int64_t scale : {3, 4}) {
    const Operand details = trial.random({height, width, 48}, at::kFloat);
    const Operand base = scale == 4 ? trial.random({height, width, 3}) : Operand();
    const at::Tensor result =
        trial.random({3, 2, scale * height, scale * width}, at::kFloat).on_device.select(1, 1);
    try_pixel_shuffle(details.on_device, base.on_device, result, 2, -1);
    at::Tensor sum =
        at::pixel_shuffle(details.exact.narrow(2, 0, 3 * scale * scale).permute({2, 0, 1}), scale);
    if (base.exact.defined()) sum = sum + repeated_pixels(base.exact.permute({2, 0, 1}), scale);
    trial.expect("output", result, 2 * sum - 1);
  }
}

}  // namespace self_check
}  // namespace oasis::nn

#include "frame_ops/cuda/frame_kernels.h"

#include <ATen/ops/empty.h>
#include <c10/core/DeviceGuard.h>

#include "frame_ops/color/yuv420_paths.h"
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

}  // namespace

at::Tensor fused_yuv_to_rgb(const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients) {
  const c10::DeviceGuard device(planes.y.device());
  at::Tensor rgb =
      at::empty({3, planes.y.size(0), planes.y.size(1)}, planes.y.options().dtype(at::kFloat));
  kernels::yuv_to_rgb(yuv_image(planes), coefficients,
                      {rgb.mutable_data_ptr<float>(), rgb.stride(0), rgb.stride(1)},
                      nn::kernel_stream(rgb));
  return rgb;
}

void fused_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                      const YuvPlanes& planes) {
  const c10::DeviceGuard device(rgb.device());
  kernels::rgb_to_yuv({rgb.const_data_ptr<float>(), rgb.stride(0), rgb.stride(1)}, coefficients,
                      yuv_image(planes), nn::kernel_stream(rgb));
}

at::Tensor fused_cell_errors(const at::Tensor& cells, const at::Tensor& pixels) {
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor errors = at::empty(cells.sizes(), cells.options());
  kernels::cell_errors(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                       cell_shape(cells, pixels), errors.mutable_data_ptr<float>(),
                       nn::kernel_stream(cells));
  return errors;
}

at::Tensor fused_binomial_blur(const at::Tensor& planes, std::int64_t reach) {
  const c10::DeviceGuard device(planes.device());
  const at::Tensor in = planes.contiguous().flatten(0, -3);
  at::Tensor out = at::empty(planes.sizes(), planes.options());
  kernels::binomial_blur(in.const_data_ptr<float>(), int_size(in, 0), int_size(in, 1),
                         int_size(in, 2), static_cast<int>(reach), out.mutable_data_ptr<float>(),
                         nn::kernel_stream(in));
  return out;
}

at::Tensor fused_add_cells(const at::Tensor& cells, const at::Tensor& pixels, bool clamps) {
  const c10::DeviceGuard device(cells.device());
  const at::Tensor small = cells.contiguous(), large = pixels.contiguous();
  at::Tensor sum = at::empty(pixels.sizes(), pixels.options());
  kernels::add_cells(small.const_data_ptr<float>(), large.const_data_ptr<float>(),
                     cell_shape(cells, pixels), clamps, sum.mutable_data_ptr<float>(),
                     nn::kernel_stream(cells));
  return sum;
}

void fused_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                              const at::Tensor& intact) {
  const c10::DeviceGuard device(pixels.device());
  const at::Tensor cells = source.contiguous().flatten(0, -2);
  kernels::replace_non_finite(pixels.mutable_data_ptr<float>(), cells.const_data_ptr<float>(),
                              int_size(cells, 0), int_size(cells, 1),
                              int_size(pixels, -1) / int_size(cells, 1),
                              intact.mutable_data_ptr<float>(), nn::kernel_stream(pixels));
}

}  // namespace oasis::frame_ops

#include "frame_ops/custom_kernels.h"

#include "frame_ops/cuda/check_kernel.h"
#include "frame_ops/cuda/frame_kernels.h"
#include "frame_ops/cuda/temporal_kernels.h"
#include "kernels/stabiliser_math.h"
#include "nn/cuda/kernel_gate.h"

namespace oasis::frame_ops {
namespace {

using nn::CudaKernel;

constexpr nn::KernelChecks kAllChecks{check_any_kernel, /*include_frame_kernels=*/true};

bool enabled(CudaKernel kernel, c10::Device device) {
  return nn::kernel_enabled(kernel, device, kAllChecks);
}

bool color_kernels_take(const at::Tensor& x) {
  constexpr std::int64_t most_planes = 65535;
  return x.numel() / (x.size(-2) * x.size(-1)) <= most_planes &&
         enabled(CudaKernel::color_fix, x.device());
}

}  // namespace

std::string recheck_kernels(c10::Device device) { return nn::recheck_kernels(device, kAllChecks); }

std::optional<at::Tensor> try_yuv_to_rgb(const YuvPlanes& planes,
                                         const kernels::YuvCoefficients& coefficients) {
  if (!enabled(CudaKernel::yuv420, planes.y.device())) return std::nullopt;
  return fused_yuv_to_rgb(planes, coefficients);
}

bool try_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                    const YuvPlanes& planes) {
  if (!enabled(CudaKernel::yuv420, rgb.device())) return false;
  fused_rgb_to_yuv(rgb, coefficients, planes);
  return true;
}

std::optional<at::Tensor> try_cell_errors(const at::Tensor& cells, const at::Tensor& pixels) {
  if (!color_kernels_take(cells)) return std::nullopt;
  return fused_cell_errors(cells, pixels);
}

std::optional<at::Tensor> try_binomial_blur(const at::Tensor& planes, std::int64_t reach) {
  if (!color_kernels_take(planes)) return std::nullopt;
  return fused_binomial_blur(planes, reach);
}

std::optional<at::Tensor> try_add_cells(const at::Tensor& cells, const at::Tensor& pixels,
                                        bool clamps) {
  if (!color_kernels_take(cells)) return std::nullopt;
  return fused_add_cells(cells, pixels, clamps);
}

bool try_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                            const at::Tensor& intact) {
  if (!enabled(CudaKernel::overflow_guard, pixels.device())) return false;
  fused_replace_non_finite(pixels, source, intact);
  return true;
}

std::optional<at::Tensor> try_inverse_search(const at::Tensor& here, const at::Tensor& there,
                                             int reduction) {
  if (!flow_kernels_take(here) || !enabled(CudaKernel::optical_flow, here.device())) {
    return std::nullopt;
  }
  return fused_inverse_search(here, there, reduction);
}

std::optional<at::Tensor> try_luma_pair(const at::Tensor& first, const at::Tensor& second,
                                        std::int64_t height, std::int64_t width) {
  if (!enabled(CudaKernel::stabiliser, first.device())) return std::nullopt;
  return fused_luma_pair(first, second, height, width);
}

std::optional<StabiliserHistory> try_stabilise(const StabiliserHistory& history,
                                               const at::Tensor& source, const at::Tensor& upscaled,
                                               const at::Tensor& motion) {
  if (!stabiliser_kernels_take(source.device(), upscaled.size(2) / source.size(2))) {
    return std::nullopt;
  }
  return fused_stabilise(history, source, upscaled, motion);
}

bool stabiliser_kernels_take(c10::Device device, std::int64_t scale) {
  return scale <= kernels::stabiliser::kMostKernelScale && enabled(CudaKernel::stabiliser, device);
}

}  // namespace oasis::frame_ops

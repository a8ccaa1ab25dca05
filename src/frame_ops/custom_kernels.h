#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <string>

#include "frame_ops/color/yuv420.h"
#include "frame_ops/temporal/stabilise.h"

/// As `OASIS_NN_CUDA` in nn/custom_kernels.h.
#ifndef OASIS_FRAME_CUDA
#define OASIS_FRAME_CUDA
#endif

namespace oasis::nn {
enum class CudaKernel;
}

namespace oasis::kernels {
struct YuvCoefficients;
}

/// The entry points of the CUDA kernels of `frame_ops`. As in nn/custom_kernels.h, each `try_`
/// function runs its kernel if the kernel is enabled and supports the tensors, and otherwise
/// returns false or `std::nullopt`.
namespace oasis::frame_ops {

/// Reruns the self-check of all kernels, including those of `nn`, ignoring cached results. Returns
/// a one-line summary.
std::string recheck_kernels(c10::Device device);

// NOLINTBEGIN(misc-unused-parameters): the bodies that no_cuda/ adds use none.

/// Like `nn::kernel_enabled`, but also for the kernels of `frame_ops`.
bool any_kernel_enabled(nn::CudaKernel kernel, c10::Device device) OASIS_FRAME_CUDA;

/// See color/yuv420.h for the arguments.
std::optional<at::Tensor> try_yuv_to_rgb(
    const YuvPlanes& planes, const kernels::YuvCoefficients& coefficients) OASIS_FRAME_CUDA;

/// `rgb` is float32 with a column stride of 1.
bool try_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                    const YuvPlanes& planes) OASIS_FRAME_CUDA;

/// See color/color_steps.h for the arguments, which must be float32 without gradients.
std::optional<at::Tensor> try_cell_errors(const at::Tensor& cells,
                                          const at::Tensor& pixels) OASIS_FRAME_CUDA;
std::optional<at::Tensor> try_binomial_blur(const at::Tensor& planes,
                                            std::int64_t reach) OASIS_FRAME_CUDA;
std::optional<at::Tensor> try_add_cells(const at::Tensor& cells, const at::Tensor& pixels,
                                        bool clamps) OASIS_FRAME_CUDA;

/// See non_finite.h for the arguments.
bool try_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                            const at::Tensor& intact) OASIS_FRAME_CUDA;

/// See temporal/inverse_search.h for the arguments.
std::optional<at::Tensor> try_inverse_search(const at::Tensor& here, const at::Tensor& there,
                                             int reduction) OASIS_FRAME_CUDA;

/// See temporal/stabilise.h for the arguments.
std::optional<at::Tensor> try_luma_pair(const at::Tensor& first, const at::Tensor& second,
                                        std::int64_t height, std::int64_t width) OASIS_FRAME_CUDA;
std::optional<StabiliserHistory> try_stabilise(const StabiliserHistory& history,
                                               const at::Tensor& source, const at::Tensor& upscaled,
                                               const at::Tensor& motion) OASIS_FRAME_CUDA;

/// Returns whether `try_stabilise` would run the kernels on this device and at this scale.
bool stabiliser_kernels_take(c10::Device device, std::int64_t scale) OASIS_FRAME_CUDA;

// NOLINTEND(misc-unused-parameters)

}  // namespace oasis::frame_ops

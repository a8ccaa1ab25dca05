#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <optional>
#include <string>

#include "frame_ops/color/yuv420.h"
#include "frame_ops/temporal/stabilise.h"

namespace oasis::kernels {
struct YuvCoefficients;
}

/// The CUDA kernels of this library, as in nn/custom_kernels.h: each `try_` function runs its
/// kernel if that is enabled and takes such tensors, and otherwise returns false or nothing.
namespace oasis::frame_ops {

/// Repeats the self-check of all kernels, those of `nn` too, whatever is cached. Describes the
/// result in one line.
std::string recheck_kernels(c10::Device device);

/// As in color/yuv420.h.
std::optional<at::Tensor> try_yuv_to_rgb(const YuvPlanes& planes,
                                         const kernels::YuvCoefficients& coefficients);

/// `rgb` is float32 with a column stride of 1.
bool try_rgb_to_yuv(const at::Tensor& rgb, const kernels::YuvCoefficients& coefficients,
                    const YuvPlanes& planes);

/// As in color/color_steps.h, for float32 without gradients.
std::optional<at::Tensor> try_cell_errors(const at::Tensor& cells, const at::Tensor& pixels);
std::optional<at::Tensor> try_binomial_blur(const at::Tensor& planes, std::int64_t reach);
std::optional<at::Tensor> try_add_cells(const at::Tensor& cells, const at::Tensor& pixels,
                                        bool clamps);

/// As in non_finite.h.
bool try_replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                            const at::Tensor& intact);

/// As in temporal/inverse_search.h.
std::optional<at::Tensor> try_inverse_search(const at::Tensor& here, const at::Tensor& there,
                                             int reduction);

/// As in temporal/stabilise.h.
std::optional<at::Tensor> try_luma_pair(const at::Tensor& first, const at::Tensor& second,
                                        std::int64_t height, std::int64_t width);
std::optional<StabiliserHistory> try_stabilise(const StabiliserHistory& history,
                                               const at::Tensor& source, const at::Tensor& upscaled,
                                               const at::Tensor& motion);

/// Whether `try_stabilise` runs the kernels.
bool stabiliser_kernels_take(c10::Device device, std::int64_t scale);

}  // namespace oasis::frame_ops

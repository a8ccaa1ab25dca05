#include "frame_ops/custom_kernels.h"

namespace oasis::frame_ops {

std::string recheck_kernels(c10::Device) { return "built without CUDA"; }

std::optional<at::Tensor> try_yuv_to_rgb(const YuvPlanes&, const kernels::YuvCoefficients&) {
  return std::nullopt;
}

bool try_rgb_to_yuv(const at::Tensor&, const kernels::YuvCoefficients&, const YuvPlanes&) {
  return false;
}

std::optional<at::Tensor> try_cell_errors(const at::Tensor&, const at::Tensor&) {
  return std::nullopt;
}

std::optional<at::Tensor> try_binomial_blur(const at::Tensor&, std::int64_t) {
  return std::nullopt;
}

std::optional<at::Tensor> try_add_cells(const at::Tensor&, const at::Tensor&, bool) {
  return std::nullopt;
}

bool try_replace_non_finite(const at::Tensor&, const at::Tensor&, const at::Tensor&) {
  return false;
}

std::optional<at::Tensor> try_inverse_search(const at::Tensor&, const at::Tensor&, int) {
  return std::nullopt;
}

std::optional<at::Tensor> try_luma_pair(const at::Tensor&, const at::Tensor&, std::int64_t,
                                        std::int64_t) {
  return std::nullopt;
}

std::optional<StabiliserHistory> try_stabilise(const StabiliserHistory&, const at::Tensor&,
                                               const at::Tensor&, const at::Tensor&) {
  return std::nullopt;
}

bool stabiliser_kernels_take(c10::Device, std::int64_t) { return false; }

}  // namespace oasis::frame_ops

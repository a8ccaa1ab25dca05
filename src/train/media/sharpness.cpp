#include "train/media/sharpness.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

namespace oasis::train {
namespace {

double mean_laplacian(const at::Tensor& video) {
  const at::Tensor x = video.to(at::kFloat).clamp(-1, 1);
  const at::Tensor down = x.diff(2, 2).slice(3, 1, -1), across = x.diff(2, 3).slice(2, 1, -1);
  return (down + across).abs().mean().item<double>();
}

}  // namespace

double relative_sharpness(const at::Tensor& video, const at::Tensor& truth) {
  constexpr double flat = 1e-4;  // keeps the ratio finite for a clip without detail
  return (mean_laplacian(video) + flat) / (mean_laplacian(truth) + flat);
}

}  // namespace oasis::train

#include "train/sharpness.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include "core/luma.h"
#include "model/bicubic_x4.h"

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

at::Tensor detail_weights(const at::Tensor& truth) {
  constexpr double full_error = 4 * 3.1623e-4;  // the MSE at a PSNR of 35 dB, for values in [-1, 1]
  constexpr double least_weight = 1e-6;
  if (truth.size(2) < 4 || truth.size(3) < 4) {
    return at::ones({truth.size(1)}, truth.options().dtype(at::kDouble));
  }
  const at::Tensor whole =
      truth.slice(2, 0, truth.size(2) / 4 * 4).slice(3, 0, truth.size(3) / 4 * 4).unsqueeze(0);
  const at::Tensor lost = whole - model::bicubic_x4(model::bicubic_downscale(whole, 4));
  const at::Tensor error = bt601_luma(lost[0], 0).to(at::kDouble).square().mean({1, 2});
  return (error / full_error).clamp(least_weight, 1);
}

}  // namespace oasis::train

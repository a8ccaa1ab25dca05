#include "train/muon.h"

#include <ATen/ATen.h>

#include <algorithm>
#include <cmath>

namespace oasis::train {
namespace {

/// Moves the singular values of a matrix with at most as many rows as columns towards 1.
at::Tensor orthogonalised(const at::Tensor& matrix, c10::ScalarType precision) {
  constexpr double a = 3.4445, b = -4.7750, c = 2.0315;
  constexpr int iterations = 5;
  at::Tensor x = (matrix / matrix.norm().clamp_min(1e-7)).to(precision);
  for (int i = 0; i < iterations; ++i) {
    const at::Tensor gram = x.mm(x.t());
    x = at::addmm(x, at::addmm(gram, gram, gram, b, c), x, a);
  }
  return x;
}

}  // namespace

void muon_step(const at::Tensor& weight, const at::Tensor& momentum, const at::Tensor& gradient,
               const MuonOptions& options) {
  constexpr double beta = 0.95, adamw_rms = 0.2;
  momentum.lerp_(gradient, 1 - beta);
  const at::Tensor ahead = gradient.lerp(momentum, beta);
  const at::Tensor update = weight.size(0) > weight.size(1)
                                ? orthogonalised(ahead.t(), options.precision).t()
                                : orthogonalised(ahead, options.precision);
  const double scale = adamw_rms * std::sqrt(std::max(weight.size(0), weight.size(1)));
  weight.mul_(1 - options.rate * options.weight_decay).sub_(update, options.rate * scale);
}

}  // namespace oasis::train

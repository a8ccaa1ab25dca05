#include "train/muon.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>

#include <algorithm>
#include <cmath>

namespace oasis::train {
namespace {

/// Approximately orthogonalises `matrix` by Newton-Schulz iterations, which move its singular
/// values towards 1. The matrix must not have more rows than columns.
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

void muon_steps(const std::vector<MuonMatrix>& matrices) {
  constexpr std::int64_t max_small_elements = 1 << 20;
  const auto step = [](const MuonMatrix& matrix) {
    muon_step(matrix.weight, matrix.momentum, matrix.gradient, matrix.options);
  };
  std::vector<MuonMatrix> small;
  for (const MuonMatrix& matrix : matrices) {
    if (matrix.weight.is_cpu() && matrix.weight.numel() <= max_small_elements) {
      small.push_back(matrix);
    } else {
      step(matrix);
    }
  }
  // Sort the matrices by size and assign them round-robin, so that the threads get similar amounts
  // of work.
  std::ranges::sort(small, {}, [](const MuonMatrix& matrix) { return matrix.weight.numel(); });
  const auto threads = std::min<std::int64_t>(at::get_num_threads(), std::ssize(small));
  at::parallel_for(0, threads, 1, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t first = begin; first < end; ++first) {
      for (std::int64_t i = first; i < std::ssize(small); i += threads) step(small[i]);
    }
  });
}

}  // namespace oasis::train

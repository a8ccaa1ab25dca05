#include "train/models/discriminator.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <array>

#include "model/parameters.h"

namespace oasis::train {
namespace {

constexpr std::array<std::int64_t, 5> kStrides = {2, 2, 2, 1, 1};

/// Applies spectral normalisation: divides the weights by their largest singular value. The power
/// iteration restarts on every call, so the result depends only on the weights and a checkpoint
/// needs no extra state.
at::Tensor normalised(const at::Tensor& weight) {
  constexpr int rounds = 5;
  const auto unit = [](const at::Tensor& vector) { return vector / vector.norm(); };
  const at::Tensor matrix = weight.flatten(1), values = matrix.detach();
  at::Tensor left = at::ones({matrix.size(0)}, matrix.options()), right;
  for (int i = 0; i < rounds; ++i) {
    right = unit(at::mv(values.t(), left));
    left = unit(at::mv(values, right));
  }
  return weight / at::dot(left, at::mv(matrix, right));
}

}  // namespace

Discriminator::Discriminator(std::int64_t channels, c10::Device device) {
  std::int64_t in = 3;
  for (std::size_t i = 0; i < kStrides.size(); ++i) {
    const std::int64_t out = i + 1 == kStrides.size() ? 1 : channels << i;
    const std::string name = fmt::format("discriminator.{}.", i);
    parameters_.emplace_back(name + "weight", at::empty({out, in, 4, 4}));
    parameters_.emplace_back(name + "bias", at::empty({out}));
    in = out;
  }
  model::initialised(parameters_, /*seed=*/0);
  for (auto& item : parameters_) item.second = item.second.to(device).set_requires_grad(true);
}

at::Tensor Discriminator::judge(const at::Tensor& frames, bool learns) const {
  at::Tensor x = frames.to(at::kFloat);
  for (std::size_t i = 0; i < kStrides.size(); ++i) {
    const auto parameter = [&](std::size_t which) {
      const at::Tensor& tensor = parameters_[2 * i + which].second;
      return learns ? tensor : tensor.detach();
    };
    // The last layer is not normalised, so that its logits can grow with its confidence.
    const bool last = i + 1 == kStrides.size();
    const at::Tensor weight = last ? parameter(0) : normalised(parameter(0));
    x = at::conv2d(x, weight, parameter(1), kStrides[i], 1);
    if (!last) x = at::leaky_relu(x, 0.2);
  }
  return x;
}

}  // namespace oasis::train

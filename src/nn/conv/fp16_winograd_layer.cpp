#include "nn/conv/fp16_winograd_layer.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <cmath>

namespace oasis::nn {
namespace {

/// Applies the Winograd F(4,3) filter transform along time. Returns `[6, out, in, 3, 3]` in
/// float32.
at::Tensor filters_along_time(const at::Tensor& weight) {
  const auto tap = weight.to(at::kFloat).unbind(2);
  const at::Tensor near = tap[0] + tap[2], far = tap[0] + 4 * tap[2];
  return at::stack({tap[0] / 4, (near + tap[1]) / -6, (near - tap[1]) / -6, (far + 2 * tap[1]) / 24,
                    (far - 2 * tap[1]) / 24, tap[2]});
}

}  // namespace

std::optional<Fp16WinogradLayer> make_fp16_winograd_layer(const at::Tensor& gain,
                                                          const at::Tensor& weight,
                                                          const at::Tensor& bias) {
  constexpr double largest_allowed = 0x1p15, largest_after_scaling = 0x1p12;
  const at::NoGradGuard no_gradients;
  const at::Tensor filters = filters_along_time(weight);
  const at::Tensor gains = gain.to(at::kFloat).view({-1, 1, 1});
  // Bound the values that are stored in fp16. A normalised pixel has length sqrt(in), SiLU never
  // increases a magnitude, and the magnitudes in a row of the input transform add up to at most 10.
  // Cauchy-Schwarz then bounds each tap's dot product.
  const double reach = 10 * std::sqrt(static_cast<double>(weight.size(1)));
  const at::Tensor products = reach * (filters * gains).square().sum(2).sqrt().sum({2, 3}).max();
  const at::Tensor bounds =
      at::stack({reach * gains.abs().max(), at::maximum(products, filters.abs().max())}).cpu();
  const auto of_planes = bounds[0].item<double>(), of_products = bounds[1].item<double>();
  if (!(of_planes <= largest_allowed && of_products <= largest_allowed)) return std::nullopt;

  const double scale =
      std::exp2(std::clamp(std::floor(std::log2(largest_after_scaling / of_products)), 0.0, 24.0));
  Fp16WinogradLayer layer{gain, {}, static_cast<float>(1 / scale), bias};
  std::ranges::transform(filters.unbind(0), layer.filters.begin(), [scale](const at::Tensor& each) {
    return (each * scale).to(at::kHalf).contiguous(at::MemoryFormat::ChannelsLast);
  });
  return layer;
}

}  // namespace oasis::nn

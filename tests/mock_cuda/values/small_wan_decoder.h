#pragma once

#include <ATen/ATen.h>

#include <cmath>

#include "oasis/model/wan_vae.h"

namespace oasis::test {

/// Returns a Wan decoder whose random weights are the same on every device and exact in bf16.
inline model::WanVaeDecoder small_wan_decoder(c10::Device device, at::ScalarType dtype) {
  model::WanVaeDecoder decoder(
      {.dim = 8, .num_res_blocks = 1, .latents_mean = {}, .latents_std = {}},
      at::TensorOptions(device).dtype(dtype));
  const at::NoGradGuard no_gradients;
  at::manual_seed(1);
  for (const auto& [name, tensor] : decoder.parameters()) {
    at::Tensor values = at::randn(tensor.sizes());
    if (name.ends_with("weight")) {
      values /= std::sqrt(static_cast<double>(values[0].numel()));
    } else {
      values = 0.2 * values + (name.ends_with("gamma") ? 1 : 0);
    }
    tensor.copy_(values.to(at::kBFloat16).to(dtype));
  }
  return decoder;
}

inline double relative_error(const at::Tensor& found, const at::Tensor& expected) {
  const at::Tensor exact = expected.cpu().to(at::kDouble);
  return ((found.cpu().to(at::kDouble) - exact).norm() / exact.norm()).item<double>();
}

}  // namespace oasis::test

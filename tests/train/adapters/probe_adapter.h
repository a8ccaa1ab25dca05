#pragma once

#include <ATen/ATen.h>

#include <limits>

#include "oasis/model/adapter.h"

namespace oasis::train::testing {

/// Uses all hooks, batch normalisation, dropout, a frozen parameter and buffers of several dtypes.
/// It changes nothing while its three gains are 0.
struct ProbeAdapter : model::Adapter {
  ProbeAdapter(const SettingsReader& settings, const model::WanDitConfig& dit)
      : gains(register_parameter("gains", at::tensor(settings.numbers("gains", {{0, 0, 0}})))),
        weight(register_parameter("weight", at::randn({dit.dim, dit.dim}) / dit.dim)),
        frozen(register_parameter("frozen", at::randn({1}), /*requires_grad=*/false)),
        mean(register_buffer("mean", at::zeros({dit.in_channels}))),
        variance(register_buffer("variance", at::ones({dit.in_channels}))),
        passes(register_buffer("passes", at::zeros({}, at::kLong))),
        dropout(settings.number("dropout.rate", 0.5)),
        bytes(settings.integer("bytes", 0)) {
    register_buffer("flags", at::ones({3}, at::kBool));
    register_buffer("mask", at::full({1}, -std::numeric_limits<double>::infinity(), at::kHalf));
  }

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override {
    if (is_training()) passes.add_(1);
    const auto normalised =
        at::batch_norm(z_l, {}, {}, mean, variance, is_training(), 0.5, 1e-5, false);
    // A buffer also enters the training pass, so ranks with other buffers get other gradients.
    return z_l + gains[0] * (normalised + lq.mean() + mean.sum());
  }
  at::Tensor after_block(const at::Tensor& tokens, std::int64_t /*block*/,
                         const TokenGrid& /*grid*/) override {
    return tokens + gains[1] * at::dropout(tokens.matmul(weight), dropout, is_training());
  }
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override {
    return z_h + gains[2] * (z_l + frozen);
  }
  std::int64_t activation_bytes(const TokenGrid& grid, bool with_gradients) const override {
    return bytes * grid.count() * (with_gradients ? 2 : 1);
  }

  at::Tensor gains, weight, frozen, mean, variance, passes;
  double dropout;
  std::int64_t bytes;
};

inline void register_probe() {
  model::register_adapter("probe", [](const auto& settings, const auto& dit) {
    return std::make_shared<ProbeAdapter>(settings, dit);
  });
}

}  // namespace oasis::train::testing

#pragma once

#include <ATen/ATen.h>

#include <string>
#include <utility>
#include <vector>

#include "oasis/model/adapter.h"

namespace oasis::train::testing {

/// A narrow branch after each block, which makes the mistake that `adapter.slip` names.
struct SlipAdapter : model::Adapter {
  SlipAdapter(const SettingsReader& settings, const model::WanDitConfig& dit)
      : slip(settings.text("slip", "none")),
        strength(settings.number("strength", 1)),
        down((at::randn({dit.dim, settings.integer("width", 4)}) / dit.dim).requires_grad_()),
        up(register_parameter("up", at::zeros({down.size(1), dit.dim}))) {
    if (slip == "constant") down.requires_grad_(false);
    if (slip != "unregistered" && slip != "constant") register_parameter("down", down);
    if (slip == "unused") register_parameter("spare", at::zeros({1}));
    if (slip == "assigned") scale = register_buffer("scale", scale);
  }

  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& lq) override {
    brightness = lq.mean();
    if (slip == "in_place") lq.add_(1).div_(2);
    if (slip == "huge") return at::empty({std::int64_t{1} << 50});
    if (is_rebuilt) return z_l + 1;
    keep(lq);
    return keep(z_l);
  }

  at::Tensor after_block(const at::Tensor& tokens, std::int64_t block,
                         const TokenGrid& /*grid*/) override {
    if (slip.starts_with("keep")) return keep(block == 0 ? tokens : keep(tokens) + 1);
    if (slip == "matmul") return block == 0 ? tokens : tokens.matmul(up);
    if (slip == "nan") return tokens + tokens.log() * up.sum();
    if (slip == "assigned" && is_training()) scale = scale + 1;
    if (slip == "counter" && is_training()) strength += 1;
    if (slip == "stale_cache" && !is_training()) {
      if (!merged.defined()) merged = down.matmul(up);
      return tokens + (tokens + brightness).matmul(merged);
    }
    if (slip == "noise") scale = at::rand({});
    if (slip == "sums") scale = 1 + 1e-6 * at::rand({});  // as on a GPU, and no mistake
    return tokens + strength * scale * (tokens + brightness).matmul(down).matmul(up);
  }

  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& z_l) override {
    if (slip == "in_place") z_l.zero_();
    if (slip == "range") return std::vector<at::Tensor>().at(1);
    if (slip == "product") return z_h.matmul(up);
    keep(z_l);
    return keep(z_h);
  }

  /// With a slip "keep...", records the memory that it returns, beside its present values.
  at::Tensor keep(const at::Tensor& tensor) {
    if (slip == "keep") kept.emplace_back(tensor, tensor.detach().clone());
    if (slip == "keep_detached") kept.emplace_back(tensor.detach(), tensor.clone());
    if (slip != "keep_blob") return tensor;
    kept.emplace_back(at::empty(tensor.sizes()).copy_(tensor), tensor.clone());
    return at::from_blob(kept.back().first.data_ptr(), tensor.sizes());
  }

  std::string slip;
  double strength;
  at::Tensor down, up, merged, brightness, scale = at::ones({});
  static inline bool is_rebuilt = false;  ///< stands for a change of the adapter's code
  static inline std::vector<std::pair<at::Tensor, at::Tensor>> kept;
};

inline void register_slip() {
  model::register_adapter("slip", [](const auto& settings, const auto& dit) {
    return std::make_shared<SlipAdapter>(settings, dit);
  });
}

}  // namespace oasis::train::testing

#pragma once

#include <ATen/ATen.h>

#include <cstdlib>
#include <memory>

#include "oasis/model/adapter.h"

namespace oasis::train::testing {

/// On a GPU, runs a convolution with 128 KiB of output per latent pixel, which the memory plan does
/// not know of. With NO_ENGINE, it then fails as a convolution does that cuDNN cannot compute.
struct WideAdapter : model::Adapter {
  at::Tensor after_projector(const at::Tensor& z_l, const at::Tensor& /*lq*/) override {
    if (z_l.is_cuda()) {
      at::conv3d(z_l.contiguous(), at::empty({32768, z_l.size(1), 1, 1, 1}, z_l.options()));
      TORCH_CHECK(std::getenv("NO_ENGINE") == nullptr, "GET was unable to find an engine");
    }
    return z_l * gain;
  }

  at::Tensor gain = register_parameter("gain", at::ones({1}));
};

inline void register_wide() {
  model::register_adapter("wide", [](const auto& /*settings*/, const auto& /*dit*/) {
    return std::make_shared<WideAdapter>();
  });
}

}  // namespace oasis::train::testing

#include "model/parameters.h"

#include <cmath>

#include "nn/layers.h"

namespace oasis::model {

nn::NamedTensors frozen_parameters(const torch::nn::Module& module) {
  nn::NamedTensors out;
  for (const auto& item : module.named_parameters()) {
    item.value().set_requires_grad(false);
    out.emplace_back(item.key(), item.value());
  }
  return out;
}

checkpoint::StateDict initialised(const nn::NamedTensors& parameters, std::uint64_t seed,
                                  const std::string& zero) {
  auto generator = nn::make_generator(seed);
  checkpoint::StateDict out;
  for (const auto& [name, parameter] : parameters) {
    if (name.ends_with("gamma")) {
      parameter.fill_(1);
    } else if (name.ends_with("bias") || (!zero.empty() && name.starts_with(zero))) {
      parameter.zero_();
    } else {
      const std::int64_t fan_in = parameter.numel() / parameter.size(0);
      const double bound = std::sqrt(3.0 / static_cast<double>(fan_in));
      parameter.uniform_(-bound, bound, generator);
      // Scale down the last layer of each memory block, so that the block starts close to the
      // identity. A deep stack of blocks without normalisation needs this (Wang et al. 2018,
      // "ESRGAN", section 3.1).
      if (name.ends_with(".conv.4.weight")) parameter.mul_(0.1);
    }
    out.emplace(name, parameter);
  }
  return out;
}

}  // namespace oasis::model

#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "nn/conv/frozen_conv_relu.h"
#include "oasis/checkpoint/state_dict.h"
#include "oasis/losses/lpips.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::losses {

/// The frozen convolutions of VGG-16 or AlexNet, in the five stages whose outputs LPIPS and DISTS
/// compare. The caller pools between stages.
class Trunk {
 public:
  static constexpr std::size_t kStages = 5;

  /// Allocates the parameters uninitialised. Call `load` to fill them.
  Trunk(LpipsNet net, const c10::TensorOptions& options);

  /// Loads torchvision's or timm's weights, ignoring the classifier. Throws like
  /// `checkpoint::load_strictly`.
  void load(checkpoint::StateDict weights, const std::string& what) const;

  /// Runs one stage: `[N, C, H, W]` -> `[N, channels(stage), ...]`. The result is channels-last and
  /// has the trunk's dtype.
  at::Tensor run(std::size_t stage, at::Tensor features) const;

  std::int64_t channels(std::size_t stage) const;
  const nn::NamedTensors& parameters() const { return parameters_; }

 private:
  LpipsNet net_;
  nn::NamedTensors parameters_;
  std::array<std::vector<nn::FrozenConvRelu>, kStages> vgg_;
};

}  // namespace oasis::losses

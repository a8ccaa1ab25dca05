#include "losses/trunk.h"

#include <ATen/Functions.h>
#include <fmt/format.h>

#include "nn/parameter_store.h"

namespace oasis::losses {
namespace {

struct TrunkStage {
  int first;  ///< index in torchvision's `features`
  int convolutions;
  std::int64_t channels;
  std::int64_t kernel = 3, stride = 1, padding = 1;
};

const TrunkStage& stage_of(LpipsNet net, std::size_t stage) {
  using Stages = std::array<TrunkStage, Trunk::kStages>;
  static constexpr Stages vgg = {
      {{0, 2, 64}, {5, 2, 128}, {10, 3, 256}, {17, 3, 512}, {24, 3, 512}}};
  static constexpr Stages alex = {
      {{0, 1, 64, 11, 4, 2}, {3, 1, 192, 5, 1, 2}, {6, 1, 384}, {8, 1, 256}, {10, 1, 256}}};
  return (net == LpipsNet::vgg ? vgg : alex).at(stage);
}

}  // namespace

Trunk::Trunk(LpipsNet net, const c10::TensorOptions& options) : net_(net) {
  nn::ParameterStore store(options);
  std::int64_t inputs = 3;
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    const TrunkStage& shape = stage_of(net, stage);
    for (int i = 0; i < shape.convolutions; ++i) {
      const std::string name = fmt::format("features.{}.", shape.first + 2 * i);
      const at::Tensor weight =
          store.add(name + "weight", {shape.channels, inputs, shape.kernel, shape.kernel});
      const at::Tensor bias = store.add(name + "bias", {shape.channels});
      if (net == LpipsNet::vgg) vgg_[stage].emplace_back(weight, bias);
      inputs = shape.channels;
    }
  }
  parameters_ = store.items();
}

void Trunk::load(checkpoint::StateDict weights, const std::string& what) const {
  for (const char* prefix : {"classifier.", "pre_logits.", "head."}) {
    std::erase_if(weights, [prefix](const auto& entry) { return entry.first.starts_with(prefix); });
  }
  checkpoint::load_strictly(parameters_, weights, what);
}

at::Tensor Trunk::run(std::size_t stage, at::Tensor features) const {
  features = features.to(parameters_.front().second.scalar_type())
                 .contiguous(at::MemoryFormat::ChannelsLast);
  if (net_ == LpipsNet::alex) {
    const TrunkStage& shape = stage_of(net_, stage);
    return at::conv2d(features, parameters_[2 * stage].second, parameters_[2 * stage + 1].second,
                      shape.stride, shape.padding)
        .relu_();
  }
  for (const nn::FrozenConvRelu& layer : vgg_.at(stage)) features = layer(features);
  return features;
}

std::int64_t Trunk::channels(std::size_t stage) const { return stage_of(net_, stage).channels; }

}  // namespace oasis::losses

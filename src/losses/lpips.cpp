#include "losses/lpips.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <vector>

#include "oasis/core/error.h"

namespace oasis::losses {
namespace {

constexpr std::array<double, 3> kShift = {-0.030, -0.088, -0.188};
constexpr std::array<double, 3> kScale = {0.458, 0.448, 0.450};

// A convolution with its ReLU, or a pooling; `tap` marks the ReLUs that LPIPS reads.
struct Layer {
  int index = 0;         // of the convolution in torchvision's `features`
  std::int64_t out = 0;  // channels; 0: a pooling
  std::int64_t kernel = 3;
  std::int64_t stride = 1;
  std::int64_t padding = 1;
  bool tap = true;
};

constexpr Layer pool(std::int64_t kernel) { return {.kernel = kernel, .stride = 2}; }

std::vector<Layer> trunk_layers(LpipsNet net) {
  if (net == LpipsNet::alex) {
    return {{0, 64, 11, 4, 2}, pool(3), {3, 192, 5, 1, 2}, pool(3), {6, 384}, {8, 256}, {10, 256}};
  }
  std::vector<Layer> layers;
  const auto group = [&layers](int first, std::int64_t out, int count) {
    if (first > 0) layers.push_back(pool(2));
    for (int i = 0; i < count; ++i) {
      layers.push_back({.index = first + 2 * i, .out = out, .tap = i == count - 1});
    }
  };
  group(0, 64, 2);
  group(5, 128, 2);
  group(10, 256, 3);
  group(17, 512, 3);
  group(24, 512, 3);
  return layers;
}

// Filled on the device: an upload would wait for it.
at::Tensor per_channel(const std::array<double, 3>& values, const at::Tensor& like) {
  std::vector<at::Tensor> channels;
  channels.reserve(values.size());
  for (const double value : values) channels.push_back(at::full({}, value, like.options()));
  return at::stack(channels).view({1, 3, 1, 1});
}

// Unit length along the channels. The root's derivative is infinite at 0, where a position has no
// active channel: 1e-20 is below rounding everywhere else.
at::Tensor unit_channels(const at::Tensor& features) {
  const at::Tensor x = features.scalar_type() == at::kDouble ? features : features.to(at::kFloat);
  return x / ((x * x).sum(1, /*keepdim=*/true).add(1e-20).sqrt() + 1e-10);
}

}  // namespace

Lpips::Lpips(LpipsNet net, const c10::TensorOptions& options) : net_(net) {
  nn::ParameterStore trunk(options), linear(options.dtype(at::kFloat));
  std::int64_t channels = 3;
  for (const Layer& layer : trunk_layers(net)) {
    if (layer.out == 0) continue;
    const std::string name = fmt::format("features.{}.", layer.index);
    trunk.add(name + "weight", {layer.out, channels, layer.kernel, layer.kernel});
    trunk.add(name + "bias", {layer.out});
    channels = layer.out;
    if (!layer.tap) continue;
    linear.add(fmt::format("lin{}.model.1.weight", linear.items().size()), {1, layer.out, 1, 1});
  }
  trunk_ = trunk.items();
  linear_ = linear.items();
}

std::vector<at::Tensor> Lpips::taps(const at::Tensor& picture) const {
  at::Tensor x = (picture - per_channel(kShift, picture)) / per_channel(kScale, picture);
  auto parameter = trunk_.begin();
  x = x.to(parameter->second.scalar_type()).contiguous(at::MemoryFormat::ChannelsLast);
  std::vector<at::Tensor> result;
  for (const Layer& layer : trunk_layers(net_)) {
    if (layer.out == 0) {
      x = at::max_pool2d(x, {layer.kernel, layer.kernel}, {layer.stride, layer.stride});
      continue;
    }
    const at::Tensor& weight = (parameter++)->second;
    const at::Tensor& bias = (parameter++)->second;
    x = at::relu(
        at::conv2d(x, weight, bias, {layer.stride, layer.stride}, {layer.padding, layer.padding}));
    if (layer.tap) result.push_back(x);
  }
  return result;
}

void Lpips::load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& linear,
                 const std::string& what) {
  checkpoint::StateDict features;
  for (const auto& [name, tensor] : trunk) {
    if (name.rfind("classifier.", 0) != 0) features.emplace(name, tensor);
  }
  checkpoint::load_strictly(trunk_, features, what + ", trunk");
  checkpoint::load_strictly(linear_, linear, what + ", linear layers");
}

std::vector<std::pair<std::string, at::Tensor>> Lpips::parameters() const {
  auto all = trunk_;
  all.insert(all.end(), linear_.begin(), linear_.end());
  return all;
}

at::Tensor Lpips::forward(const at::Tensor& pred, const at::Tensor& reference) const {
  const std::int64_t least = net_ == LpipsNet::alex ? 31 : 16;
  if (pred.sizes() != reference.sizes() || pred.size(2) < least || pred.size(3) < least) {
    throw Error(ExitCode::failed, fmt::format("LPIPS needs two images of the same size and at "
                                              "least {0}x{0} pixels, not [{1}] and [{2}]",
                                              least, fmt::join(pred.sizes(), ", "),
                                              fmt::join(reference.sizes(), ", ")));
  }
  const std::vector<at::Tensor> a = taps(pred);
  const std::vector<at::Tensor> b = taps(reference);
  at::Tensor distance;
  for (std::size_t tap = 0; tap < a.size(); ++tap) {
    const at::Tensor difference = unit_channels(a[tap]) - unit_channels(b[tap]);
    const at::Tensor weight = linear_[tap].second.to(difference.scalar_type());
    const at::Tensor part = (difference * difference * weight).sum(1).mean({1, 2});
    distance = distance.defined() ? distance + part : part;
  }
  return distance;
}

}  // namespace oasis::losses

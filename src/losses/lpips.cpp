#include "losses/lpips.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <vector>

#include "losses/feature_distance.h"
#include "losses/trunk.h"
#include "oasis/core/error.h"

namespace oasis::losses {
namespace {

constexpr std::array<double, 3> kShift = {-0.030, -0.088, -0.188};
constexpr std::array<double, 3> kScale = {0.458, 0.448, 0.450};

at::Tensor pool_before(LpipsNet net, std::size_t stage, const at::Tensor& features) {
  if (stage == 0 || (net == LpipsNet::alex && stage > 2)) return features;
  return at::max_pool2d(features, net == LpipsNet::alex ? 3 : 2, /*stride=*/2);
}

// Filled on the device: an upload would wait for it.
at::Tensor per_channel(const std::array<double, 3>& values, const at::Tensor& like) {
  std::vector<at::Tensor> channels;
  channels.reserve(values.size());
  for (const double value : values) channels.push_back(at::full({}, value, like.options()));
  return at::stack(channels).view({1, 3, 1, 1});
}

}  // namespace

Lpips::Lpips(LpipsNet net, const c10::TensorOptions& options)
    : net_(net), trunk_(std::make_shared<Trunk>(net, options)) {
  nn::ParameterStore linear(options.dtype(at::kFloat));
  for (std::size_t stage = 0; stage < Trunk::kStages; ++stage) {
    linear.add(fmt::format("lin{}.model.1.weight", stage), {1, trunk_->channels(stage), 1, 1});
  }
  linear_ = linear.items();
}

void Lpips::load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& linear,
                 const std::string& what) {
  trunk_->load(trunk, what + ", trunk");
  checkpoint::load_strictly(linear_, linear, what + ", linear layers");
}

std::vector<std::pair<std::string, at::Tensor>> Lpips::parameters() const {
  auto all = trunk_->parameters();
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
  std::array features = {pred, reference};
  for (at::Tensor& x : features) x = (x - per_channel(kShift, x)) / per_channel(kScale, x);
  at::Tensor distance;
  for (std::size_t stage = 0; stage < Trunk::kStages; ++stage) {
    for (at::Tensor& x : features) x = trunk_->run(stage, pool_before(net_, stage, x));
    const at::Tensor part =
        feature_distance(features[0], features[1], linear_[stage].second).mean({1, 2});
    distance = distance.defined() ? distance + part : part;
  }
  return distance;
}

}  // namespace oasis::losses

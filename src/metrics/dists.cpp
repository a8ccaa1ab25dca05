#include "metrics/dists.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <vector>

#include "losses/trunk.h"
#include "oasis/core/error.h"

namespace oasis::metrics {
namespace {

at::Tensor l2_pool(const at::Tensor& features) {
  const at::Tensor hann =
      at::tensor({0.25F, 0.5F, 0.25F}).to(features.device(), /*non_blocking=*/true);
  const std::int64_t channels = features.size(1);
  const at::Tensor window = at::outer(hann, hann).repeat({channels, 1, 1, 1});
  const at::Tensor power =
      at::conv2d(features.square(), window, {}, {2, 2}, at::IntArrayRef{1, 1}, {1, 1}, channels);
  return (power + 1e-12).sqrt();
}

/// Returns `[2, N, C]`: the texture (mean) and structure (covariance) similarity of each channel.
at::Tensor channel_similarities(const at::Tensor& x, const at::Tensor& y) {
  constexpr double stabiliser = 1e-6;
  const auto mean = [](const at::Tensor& values) { return values.mean({2, 3}, /*keepdim=*/true); };
  const at::Tensor x_mean = mean(x), y_mean = mean(y);
  // In this order, at most two temporaries of the features' size exist at a time.
  const at::Tensor covariance = mean((x - x_mean).mul_(y - y_mean));
  const at::Tensor x_variance = mean((x - x_mean).square_());
  const at::Tensor y_variance = mean((y - y_mean).square_());
  const at::Tensor texture =
      (2 * x_mean * y_mean + stabiliser) / (x_mean.square() + y_mean.square() + stabiliser);
  const at::Tensor structure =
      (2 * covariance + stabiliser) / (x_variance + y_variance + stabiliser);
  return at::stack({texture, structure}).flatten(2);
}

}  // namespace

Dists::Dists(c10::Device device) {
  const auto options = at::TensorOptions(device).dtype(at::kFloat);
  trunk_ = std::make_shared<losses::Trunk>(losses::LpipsNet::vgg, options);
  std::int64_t compared = 3;
  for (std::size_t stage = 0; stage < losses::Trunk::kStages; ++stage) {
    compared += trunk_->channels(stage);
  }
  for (const char* name : {"alpha", "beta"}) {
    head_.emplace_back(name, at::empty({1, compared, 1, 1}, options));
  }
}

void Dists::load(const checkpoint::StateDict& trunk, const checkpoint::StateDict& head,
                 const std::string& what) {
  trunk_->load(trunk, what + ", VGG-16");
  checkpoint::load_strictly(head_, head, what + ", alpha and beta");
}

at::Tensor Dists::forward(const at::Tensor& output, const at::Tensor& reference) const {
  if (output.sizes() != reference.sizes() || output.dim() != 4 || output.size(1) != 3) {
    throw Error(fmt::format("DISTS needs images [N, 3, H, W] of the same size, not [{}] and [{}]",
                            fmt::join(output.sizes(), ", "), fmt::join(reference.sizes(), ", ")));
  }
  const auto per_channel = [&output](float red, float green, float blue) {
    return at::tensor({red, green, blue})
        .view({1, 3, 1, 1})
        .to(output.device(), /*non_blocking=*/true);
  };
  const at::Tensor mean = per_channel(0.485F, 0.456F, 0.406F);
  const at::Tensor deviation = per_channel(0.229F, 0.224F, 0.225F);
  std::array<at::Tensor, 2> features = {(output + 1) / 2, (reference + 1) / 2};
  std::vector<at::Tensor> similarities = {channel_similarities(features[0], features[1])};
  for (std::size_t stage = 0; stage < losses::Trunk::kStages; ++stage) {
    for (at::Tensor& x : features)
      x = trunk_->run(stage, stage == 0 ? (x - mean) / deviation : l2_pool(x));
    similarities.push_back(channel_similarities(features[0], features[1]));
  }
  const at::Tensor weights = at::stack({head_[0].second, head_[1].second}).flatten(2);
  return ((1 - at::cat(similarities, 2)) * weights).sum(2).sum(0) / weights.sum();
}

}  // namespace oasis::metrics

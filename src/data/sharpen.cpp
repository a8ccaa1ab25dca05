#include "data/sharpen.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <cmath>

namespace oasis::data {

at::Tensor sharpen(const at::Tensor& clip, const SharpenOptions& options) {
  const auto reach = static_cast<std::int64_t>(std::ceil(3 * options.radius));
  const at::Tensor distance = at::arange(-reach, reach + 1, at::kFloat) / options.radius;
  const at::Tensor bell = (-0.5 * distance.square()).exp();
  const at::Tensor weights = bell / bell.sum();
  const at::Tensor frames = clip.flatten(0, 1).unsqueeze(1);  // [3 T, 1, H, W]
  at::Tensor blurred = at::replication_pad2d(frames, {reach, reach, reach, reach});
  blurred = at::conv2d(blurred, weights.view({1, 1, 1, -1}));
  blurred = at::conv2d(blurred, weights.view({1, 1, -1, 1}));
  const at::Tensor difference = frames - blurred;
  const at::Tensor counts = difference.abs() > options.threshold / 127.5;
  return (frames + options.strength * difference * counts).clamp(-1, 1).view(clip.sizes());
}

TrainingSample SharpenedSource::sample(std::uint64_t uid) const { return read(uid, {})(); }

std::function<TrainingSample()> SharpenedSource::read(std::uint64_t uid,
                                                      std::optional<std::int64_t> step) const {
  return [this, uid, finish = source_->read(uid, step)] {
    TrainingSample sample = finish();
    if (!exempt_(uid)) sample.hq = sharpen(sample.hq, options_);
    return sample;
  };
}

std::vector<TrainingSample> SharpenedSource::samples_of_block(
    std::uint64_t block, const std::vector<std::uint64_t>& uids) const {
  std::vector<TrainingSample> samples = source_->samples_of_block(block, uids);
  for (TrainingSample& each : samples) {
    if (!exempt_(each.uid)) each.hq = sharpen(each.hq, options_);
  }
  return samples;
}

}  // namespace oasis::data

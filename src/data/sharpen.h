#pragma once

#include <ATen/core/Tensor.h>

#include <functional>
#include <memory>
#include <utility>

#include "data/sample_source.h"

namespace oasis::data {

/// An unsharp mask that leaves flat areas and their noise alone.
struct SharpenOptions {
  double radius = 2.5;    ///< standard deviation of the blur, in HQ pixels
  double strength = 0.8;  ///< the factor by which the difference from the blurred frame is added
  double threshold = 8;   ///< in 8-bit code values; smaller differences are not sharpened
};

/// Sharpens a clip `[3, T, H, W]` in [-1, 1]. The result has the same shape and range.
at::Tensor sharpen(const at::Tensor& clip, const SharpenOptions& options);

/// Wraps a `SampleSource` and sharpens its HQ frames. A network trained on unsharpened targets
/// averages the detail that it cannot predict, so its output looks soft.
class SharpenedSource : public SampleSource {
 public:
  /// Samples for whose `uid` the function `exempt` returns true are not sharpened.
  SharpenedSource(std::shared_ptr<const SampleSource> source, const SharpenOptions& options,
                  std::function<bool(std::uint64_t)> exempt)
      : source_(std::move(source)), options_(options), exempt_(std::move(exempt)) {}

  TrainingSample sample(std::uint64_t uid) const override;
  std::size_t epoch_size() const override { return source_->epoch_size(); }
  bool can_repeat() const override { return source_->can_repeat(); }
  std::vector<TrainingSample> samples_of_block(
      std::uint64_t block, const std::vector<std::uint64_t>& uids) const override;
  std::optional<std::int64_t> workers() const override { return source_->workers(); }
  std::function<TrainingSample()> read(std::uint64_t uid,
                                       std::optional<std::int64_t> step) const override;

 private:
  std::shared_ptr<const SampleSource> source_;
  SharpenOptions options_;
  std::function<bool(std::uint64_t)> exempt_;
};

}  // namespace oasis::data

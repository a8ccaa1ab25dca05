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
  double strength = 0.8;  ///< that many times the difference from the blurred frame is added
  double threshold = 8;   ///< code values of 8 bits; smaller differences stay as they are
};

/// clip `[3, T, H, W]` in [-1, 1] -> the same, sharpened, in [-1, 1].
at::Tensor sharpen(const at::Tensor& clip, const SharpenOptions& options);

/// Wraps a `SampleSource` and sharpens its HQ frames. A network trained on unsharpened targets
/// averages the detail that it cannot predict, so its output looks soft.
class SharpenedSource : public SampleSource {
 public:
  /// Samples for whose number `exempt` returns true stay as they are.
  SharpenedSource(std::shared_ptr<const SampleSource> source, const SharpenOptions& options,
                  std::function<bool(std::uint64_t)> exempt)
      : source_(std::move(source)), options_(options), exempt_(std::move(exempt)) {}

  TrainingSample sample(std::uint64_t uid) const override;
  std::size_t epoch_size() const override { return source_->epoch_size(); }

 private:
  std::shared_ptr<const SampleSource> source_;
  SharpenOptions options_;
  std::function<bool(std::uint64_t)> exempt_;
};

}  // namespace oasis::data

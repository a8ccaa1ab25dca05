#pragma once

#include <ATen/ceil_div.h>
#include <ATen/core/Tensor.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "nn/conv/video_conv_plan.h"
#include "nn/conv/winograd.h"

namespace oasis::nn {

inline std::int64_t whole_lanes(std::int64_t channels) {
  return at::round_up(channels, lane_count);
}

/// The Winograd-transformed filters of one call of `video_conv`, in panels of output channels. That
/// function does not cache them: they take eight times the memory of the weights, and transforming
/// them is cheap compared with convolving a whole frame.
class VideoConvFilters {
 public:
  static constexpr std::int64_t kPoints = 36;  ///< Winograd points per tile of F(4x4, 3x3)
  static constexpr std::int64_t kPanelOutputs = 48;

  /// `weight` is `[O, C, taps, 3, 3]`, and each filter is a weighted sum of its temporal taps. If
  /// `transposed`, builds the filters of the input gradient, which are mirrored in space and map O
  /// channels to C.
  VideoConvFilters(const at::Tensor& weight, const std::vector<VideoConvPlan::Sum>& filters,
                   bool transposed);

  /// The numbers of input and output channels, rounded up to a multiple of `lane_count`.
  std::int64_t inputs() const { return inputs_; }
  std::int64_t outputs() const { return outputs_; }

  /// Returns the number of output channels in the panel that starts at channel `first`.
  std::int64_t width(std::int64_t first) const { return std::min(kPanelOutputs, outputs_ - first); }

  /// Returns the matrix `[inputs, width(first)]` of the panel that starts at output channel
  /// `first`.
  float* panel(std::int64_t point, std::int64_t filter, std::int64_t first) const {
    return values_.data_ptr<float>() + point * values_.stride(0) +
           (filter * outputs_ + first) * inputs_;
  }

 private:
  std::int64_t inputs_, outputs_;
  at::Tensor values_;
};

}  // namespace oasis::nn

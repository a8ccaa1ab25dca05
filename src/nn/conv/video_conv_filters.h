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

/// The transformed filters of one call of `video_conv`, in panels of output channels. Keeping them
/// would take eight times the memory of the weights, and transforming them again costs little
/// beside the tiles of a whole frame.
class VideoConvFilters {
 public:
  static constexpr std::int64_t kPoints = 36;  ///< of F(4x4, 3x3)
  static constexpr std::int64_t kPanelOutputs = 48;

  /// weight `[O, C, taps, 3, 3]`; each filter is a sum of its taps. `transposed`: the filters of
  /// the input gradient, which are mirrored in space and take O channels to C.
  VideoConvFilters(const at::Tensor& weight, const std::vector<VideoConvPlan::Sum>& filters,
                   bool transposed);

  /// Channels, in whole lanes.
  std::int64_t inputs() const { return inputs_; }
  std::int64_t outputs() const { return outputs_; }

  /// Of the panel that starts at output channel `first`.
  std::int64_t width(std::int64_t first) const { return std::min(kPanelOutputs, outputs_ - first); }

  /// `[inputs, width(first)]`.
  float* panel(std::int64_t point, std::int64_t filter, std::int64_t first) const {
    return values_.data_ptr<float>() + point * values_.stride(0) +
           (filter * outputs_ + first) * inputs_;
  }

 private:
  std::int64_t inputs_, outputs_;
  at::Tensor values_;
};

}  // namespace oasis::nn

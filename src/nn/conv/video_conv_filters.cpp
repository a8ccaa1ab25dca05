#include "nn/conv/video_conv_filters.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/record_function.h>

#include <array>
#include <cstddef>

#include "nn/conv/frame_pool.h"
#include "nn/conv/onednn.h"
#include "nn/conv/weighted_sum.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kFilterPixels = 9;

/// Returns the Winograd filter transform G g G^T as a matrix `[points, 9]` that multiplies the
/// flattened filter g.
const float* filter_transform() {
  static const auto matrix = [] {
    const at::Tensor units = at::eye(kFilterPixels, at::kDouble).view({kFilterPixels, 1, 3, 3});
    const at::Tensor points = winograd_filters(units, kWinogradSide).to(at::kFloat).contiguous();
    std::array<float, VideoConvFilters::kPoints * kFilterPixels> values{};
    std::copy_n(points.const_data_ptr<float>(), values.size(), values.begin());
    return values;
  }();
  return matrix.data();
}

/// The weights of `lane_count` input channels and one panel of output channels.
struct WeightSlab {
  std::int64_t input, output;  ///< the first input channel and the first output channel
  std::int64_t columns;        ///< the number of output channels

  /// Fills `to` `[9, lane_count, columns]` from one tap, with zeros for missing channels.
  void gather(const at::TensorAccessor<const float, 5>& weight, std::int64_t tap, bool mirrored,
              float* to) const {
    const std::int64_t inputs = std::min(lane_count, weight.size(1) - input);
    const std::int64_t outputs = std::min(columns, weight.size(0) - output);
    const std::int64_t size = lane_count * columns;
    const std::int64_t output_stride = weight.stride(0), input_stride = weight.stride(1);
    if (inputs * outputs < size) std::fill_n(to, kFilterPixels * size, 0.0F);
    for (std::int64_t pixel = 0; pixel < kFilterPixels; ++pixel) {
      const float* from = &weight[output][input][tap][pixel / 3][pixel % 3];
      float* matrix = to + (mirrored ? kFilterPixels - 1 - pixel : pixel) * size;
      for (std::int64_t o = 0; o < outputs; ++o) {
        for (std::int64_t c = 0; c < inputs; ++c) {
          matrix[c * columns + o] = from[o * output_stride + c * input_stride];
        }
      }
    }
  }
};

}  // namespace

VideoConvFilters::VideoConvFilters(const at::Tensor& weight,
                                   const std::vector<VideoConvPlan::Sum>& filters, bool transposed)
    : inputs_(whole_lanes(weight.size(transposed ? 0 : 1))),
      outputs_(whole_lanes(weight.size(transposed ? 1 : 0))),
      values_(pooled_empty({kPoints, std::ssize(filters) * outputs_ * inputs_ + lane_count},
                           at::kFloat)) {
  RECORD_FUNCTION("oasis::video_conv_filters", std::vector<c10::IValue>());
  const at::Tensor oriented = transposed ? weight.transpose(0, 1) : weight;
  const auto from = oriented.accessor<const float, 5>();
  const std::int64_t taps = weight.size(2), slabs = inputs_ / lane_count;
  std::int64_t oldest = taps;
  for (const VideoConvPlan::Sum& sum : filters) oldest = std::min(oldest, sum.front().index);
  const float* transform = filter_transform();
  const auto fill = [&](std::int64_t begin, std::int64_t end) {
    constexpr std::int64_t stride = kFilterPixels * lane_count * kPanelOutputs;
    std::vector<float> scratch(static_cast<std::size_t>((taps + 1) * stride));
    float* const filter = scratch.data() + taps * stride;
    std::vector<WeightedArray> terms;
    for (std::int64_t i = begin; i < end; ++i) {
      const std::int64_t first = i / slabs * kPanelOutputs;
      const WeightSlab slab{i % slabs * lane_count, first, width(first)};
      const std::int64_t size = lane_count * slab.columns;
      for (std::int64_t tap = oldest; tap < taps; ++tap) {
        slab.gather(from, tap, transposed, scratch.data() + tap * stride);
      }
      std::int64_t number = 0;
      for (const VideoConvPlan::Sum& sum : filters) {
        terms.clear();
        for (const auto& [tap, factor] : sum) {
          terms.push_back({scratch.data() + tap * stride, factor});
        }
        weighted_sum(terms, kFilterPixels * size, filter);
        float* to = panel(0, number++, first) + slab.input * slab.columns;
        onednn::multiply({kPoints, size, kFilterPixels}, {transform, kFilterPixels}, filter,
                         {to, values_.stride(0)}, /*accumulate=*/false);
      }
    }
    onednn::release();
  };
  at::parallel_for(0, at::ceil_div(outputs_, kPanelOutputs) * slabs, 1, fill);
}

}  // namespace oasis::nn

#include "nn/conv/video_conv_plan.h"

#include <algorithm>
#include <cstddef>
#include <numbers>

namespace oasis::nn {
namespace {

using PlanSum = VideoConvPlan::Sum;

/// The matrices B^T, G and A^T of Winograd F(m, 3), for the interpolation points that winograd.cpp
/// uses in space.
struct TimeTransform {
  std::vector<std::vector<float>> input, filter, output;
};

TimeTransform time_transform(std::int64_t group) {
  if (group == 2) {
    return {{{1, 0, -1, 0}, {0, 1, 1, 0}, {0, -1, 1, 0}, {0, 1, 0, -1}},
            {{1, 0, 0}, {0.5F, 0.5F, 0.5F}, {0.5F, -0.5F, 0.5F}, {0, 0, 1}},
            {{1, 1, 1, 0}, {0, 1, -1, -1}}};
  }
  constexpr float r = std::numbers::sqrt2_v<float>;
  return {{{1, 0, -2.5F, 0, 1, 0},
           {0, -r, -2, r / 2, 1, 0},
           {0, r, -2, -r / 2, 1, 0},
           {0, -r / 2, -0.5F, r, 1, 0},
           {0, r / 2, -0.5F, -r, 1, 0},
           {0, 1, 0, -2.5F, 0, 1}},
          {{1, 0, 0},
           {-2.0F / 3, -r / 3, -1.0F / 3},
           {-2.0F / 3, r / 3, -1.0F / 3},
           {1.0F / 6, r / 6, 1.0F / 3},
           {1.0F / 6, -r / 6, 1.0F / 3},
           {0, 0, 1}},
          {{1, 1, 1, 1, 1, 0},
           {0, r / 2, -r / 2, r, -r, 0},
           {0, 0.5F, 0.5F, 2, 2, 0},
           {0, r / 4, -r / 4, 2 * r, -2 * r, 1}}};
}

/// Returns the sum in which factor i applies to index `first` + i * `step`. Zero factors are
/// dropped, and so are negative indices, which stand for the zero padding before frame 0.
PlanSum nonzero_terms(const std::vector<float>& factors, std::int64_t first, std::int64_t step) {
  PlanSum sum;
  std::int64_t index = first;
  for (const float factor : factors) {
    if (factor != 0 && index >= 0) sum.push_back({index, factor});
    index += step;
  }
  return sum;
}

/// Appends the convolution of one plane to the plan, merging it into the last product if their
/// planes are consecutive.
void add_plane_product(VideoConvPlan& plan, std::int64_t filter, std::int64_t input,
                       std::int64_t output) {
  const bool accumulate = std::ranges::any_of(plan.products, [&](const auto& earlier) {
    return earlier.output <= output && output < earlier.output + earlier.count;
  });
  if (!plan.products.empty()) {
    VideoConvPlan::Product& last = plan.products.back();
    if (last.filter == filter && last.accumulate == accumulate &&
        last.input + last.count == input && last.output + last.count == output) {
      ++last.count;
      return;
    }
  }
  plan.products.push_back({filter, input, output, 1, accumulate});
}

/// Fills an empty plan with the direct convolutions for output frames `first` to `end` - 1.
void add_direct_frames(VideoConvPlan& plan, std::int64_t first, std::int64_t end,
                       std::int64_t taps) {
  const std::int64_t oldest = std::max<std::int64_t>(0, first - (taps - 1));
  for (std::int64_t frame = oldest; frame < end; ++frame) plan.inputs.push_back({{frame, 1}});
  for (std::int64_t age = 0; age < std::min(taps, end); ++age) {
    plan.filters.push_back({{taps - 1 - age, 1}});
    for (std::int64_t frame = std::max(first, age); frame < end; ++frame) {
      add_plane_product(plan, age, frame - age - oldest, frame - first);
    }
  }
  while (plan.product_planes < end - first) plan.outputs.push_back({{plan.product_planes++, 1}});
}

/// Adds the output frames from `first` to the last, computed by Winograd along time. The planes of
/// one filter are consecutive.
void add_winograd_groups(VideoConvPlan& plan, std::int64_t first, std::int64_t group) {
  const TimeTransform transform = time_transform(group);
  const std::int64_t groups = (plan.input_frames - first) / group;
  for (std::int64_t i = 0; i < groups; ++i) {
    for (const std::vector<float>& factors : transform.output) {
      plan.outputs.push_back(nonzero_terms(factors, plan.product_planes + i, groups));
    }
  }
  for (std::size_t point = 0; point < transform.input.size(); ++point) {
    for (std::int64_t i = 0; i < groups; ++i) {
      add_plane_product(plan, std::ssize(plan.filters), std::ssize(plan.inputs),
                        plan.product_planes++);
      plan.inputs.push_back(nonzero_terms(transform.input[point], first + i * group - 2, 1));
    }
    plan.filters.push_back(nonzero_terms(transform.filter[point], 0, 1));
  }
}

std::vector<PlanSum> transposed_sums(const std::vector<PlanSum>& sums, std::int64_t indices) {
  std::vector<PlanSum> result(static_cast<std::size_t>(indices));
  std::int64_t row = 0;
  for (const PlanSum& sum : sums) {
    for (const auto& [index, factor] : sum) {
      result[static_cast<std::size_t>(index)].push_back({row, factor});
    }
    ++row;
  }
  return result;
}

}  // namespace

VideoConvPlan causal_conv_plan(std::int64_t frames, std::int64_t context, std::int64_t taps,
                               std::int64_t group) {
  const bool winograd = taps == 3 && (group == 2 || group == 4);
  const std::int64_t direct_end = winograd ? context + (frames - context) % group : frames;
  VideoConvPlan plan;
  plan.input_frames = frames;
  if (direct_end > context) add_direct_frames(plan, context, direct_end, taps);
  if (direct_end < frames) add_winograd_groups(plan, direct_end, group);
  return plan;
}

VideoConvPlan transposed_plan(const VideoConvPlan& plan) {
  VideoConvPlan adjoint;
  adjoint.inputs = transposed_sums(plan.outputs, plan.product_planes);
  adjoint.filters = plan.filters;
  adjoint.outputs = transposed_sums(plan.inputs, plan.input_frames);
  adjoint.input_frames = std::ssize(plan.outputs);
  adjoint.product_planes = std::ssize(plan.inputs);
  for (const VideoConvPlan::Product& product : plan.products) {
    for (std::int64_t i = 0; i < product.count; ++i) {
      add_plane_product(adjoint, product.filter, product.output + i, product.input + i);
    }
  }
  return adjoint;
}

}  // namespace oasis::nn

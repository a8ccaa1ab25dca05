#include "frame_ops/cuda/check_temporal_kernels.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>
#include <fmt/format.h>

#include <cstdint>

#include "frame_ops/cuda/temporal_kernels.h"
#include "frame_ops/temporal/inverse_search.h"
#include "frame_ops/temporal/stabilise_operators.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {
namespace {

using nn::self_check::Operand;

Operand float_operand(const Trial& trial, const at::Tensor& values) {
  const at::Tensor rounded = values.to(at::kFloat);
  return {rounded.to(at::kDouble), trial.upload(rounded)};
}

/// Returns random RGB whose 8-bit luma is an integer plus 0.25, so that the kernel and the
/// reference round it the same way.
Operand colours_off_ties(Trial& trial, at::IntArrayRef sizes) {
  namespace math = kernels::stabiliser;
  const at::Tensor rgb = 0.5 + 0.3 * trial.random(sizes).exact;
  const at::Tensor codes =
      255 * (math::kLumaRed * rgb[0] + math::kLumaGreen * rgb[1] + math::kLumaBlue * rgb[2]);
  return float_operand(trial, rgb + (codes.floor() + 0.25 - codes) / 255);
}

void check_stabiliser_at(Trial& trial, std::int64_t scale) {
  constexpr std::int64_t height = 11, width = 37;
  const auto normal = [&](std::int64_t channels, std::int64_t factor) {
    return trial.random({channels, factor * height, factor * width}).exact;
  };
  // The source frames differ by noise below `kMostNoise` and by a few large changes, so that the
  // history weight covers its whole range.
  const Operand old_source = float_operand(trial, 0.5 + 0.003 * normal(3, 1));
  const at::Tensor changes = 0.15 * (normal(1, 1) - 2).relu();
  const Operand source = float_operand(trial, 0.5 + 0.003 * normal(3, 1) + changes);
  const Operand old_output = float_operand(trial, 0.5 + 0.25 * normal(3, scale));
  // Keep the block means of the upscaled frame near the source, as in a network's output. Otherwise
  // `excess_error` loses precision to cancellation.
  const at::Tensor detail = 0.25 * normal(3, scale);
  const at::Tensor means = nn::self_check::repeated_pixels(at::avg_pool2d(detail, scale), scale);
  const Operand upscaled = float_operand(trial, 0.5 + detail - 0.97 * means);
  const Operand motion =
      float_operand(trial, at::linspace(-2, 2, width, at::kDouble) + 0.3 * normal(2, 1));
  const StabiliserHistory found =
      fused_stabilise({old_source.on_device, old_output.on_device}, source.on_device,
                      upscaled.on_device, motion.on_device);
  const StabiliserHistory expected = stabilise_by_operators(
      {old_source.exact, old_output.exact}, source.exact, upscaled.exact, motion.exact);
  trial.expect(fmt::format("source average at scale {}", scale), found.source, expected.source);
  trial.expect(fmt::format("output at scale {}", scale), found.output, expected.output);
}

}  // namespace

void check_optical_flow(Trial& trial) {
  // This size gives two pyramid levels, both of which need padding.
  constexpr std::int64_t height = 45, width = 99, margin = 4;
  constexpr double tolerance = 0.02;  // in pixels
  const at::Tensor texture =
      128 + 40 * at::upsample_bicubic2d(trial.random({2, 1, 8, 16}).exact,
                                        {height + margin, width + margin}, /*align_corners=*/false);
  const auto window = [&](std::int64_t top, std::int64_t left) {
    return float_operand(trial, texture.slice(2, top, top + height).slice(3, left, left + width));
  };
  const Operand here = window(0, 3), there = window(1, 0);
  for (const int reduction : {1, 2}) {
    trial.expect_within("flow", fused_inverse_search(here.on_device, there.on_device, reduction),
                        inverse_search_by_operators(here.exact, there.exact, reduction), tolerance);
  }
}

void check_stabiliser(Trial& trial) {
  const Operand first = colours_off_ties(trial, {3, 9, 35});
  const Operand second = colours_off_ties(trial, {3, 9, 35});
  trial.expect("luma", fused_luma_pair(first.on_device, second.on_device, 12, 41),
               luma_pair_by_operators(first.exact, second.exact, 12, 41));
  for (const std::int64_t scale : {3, 4}) check_stabiliser_at(trial, scale);
}

}  // namespace oasis::frame_ops

#include "degrade/options.h"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace oasis::degrade {

Walk BlurOptions::omega_for(std::int64_t kernel_size) const {
  if (!omega_auto) return omega;
  const double pi = std::numbers::pi;
  return {kernel_size < 13 ? pi / 3 : pi / 5, pi, omega.step};
}

bool has_direction(const DegradationOptions& options) {
  return std::ranges::any_of(options.operators, [](const OperatorOptions& op) {
    if (op.probability == 0) return false;
    const auto* blur = std::get_if<BlurOptions>(&op.kind);
    if (blur == nullptr) return std::holds_alternative<RegisteredOptions>(op.kind);
    // The tolerance accepts pi written as 3.14.
    const double half_turns = (blur->theta.high - blur->theta.low) / std::numbers::pi;
    if (half_turns > 0.5 && std::abs(half_turns - std::round(half_turns)) < 0.01) return false;
    for (std::size_t i = 0; i < blur->types.values.size(); ++i) {
      if (is_aniso(blur->types.values[i]) && blur->types.probabilities[i] > 0) return true;
    }
    return false;
  });
}

bool has_registered_operator(const DegradationOptions& options) {
  return std::ranges::any_of(options.operators, [](const OperatorOptions& op) {
    return std::holds_alternative<RegisteredOptions>(op.kind);
  });
}

DegradationOptions default_options() {
  DegradationOptions options;
  options.operators = {
      {"blur1", 1, BlurOptions{}},
      {"resize1", 1, ResizeOptions{}},
      {"noise1", 1, NoiseOptions{}},
      {"jpeg1", 1, JpegOptions{}},
      {"video1", 1, VideoOptions{}},
      {"blur2", 0.8, BlurOptions{.sigma_x = {0.2, 1.5, 0.02}, .sigma_y = {0.2, 1.5, 0.02}}},
      {"resize2", 1,
       ResizeOptions{
           .modes = {{ResizeMode::up, ResizeMode::down, ResizeMode::keep}, {0.3, 0.4, 0.3}},
           .scale = {0.3, 1.2, 0.03}}},
      {"noise2", 1, NoiseOptions{.sigma = {1, 25, 0.1}, .poisson_scale = {0.05, 2.5, 0.005}}},
      {"jpeg2", 1, JpegOptions{}},
      {"video2", 1, VideoOptions{}},
      {"resize3", 1, ResizeOptions{.to_target = true}},
      {"blur3", 0.8,
       BlurOptions{.types = {{BlurType::sinc}, {1}},
                   .omega = {1.0472, 3.1416, 0.0628},
                   .omega_auto = false}}};
  for (std::size_t i = 0; i < 9; ++i) options.steps.push_back({{i}});
  options.steps.push_back({{9}, {10, 11}});
  return options;
}

}  // namespace oasis::degrade

#include "convert/prompt_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>

#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

constexpr std::int64_t kUmt5Width = 4096;

/// Six reference values of umT5's fp32 embedding of the empty prompt, and their channels. Source:
/// github.com/kijai/ComfyUI-WanVideoWrapper/pull/1388.
constexpr std::array<std::int64_t, 6> kKnownChannels = {0, 1, 2, 4093, 4094, 4095};
constexpr std::array<double, 6> kKnownValues = {-0.0007, -0.0099, 0.0083, 0.0006, -0.0261, -0.0021};

/// The tolerance for comparing the empty prompt's embedding with `kKnownValues`. Those are rounded
/// to four decimals, and an encoder with bf16 weights deviates from them by about 3e-4.
constexpr double kPromptTolerance = 1e-3;

}  // namespace

void check_empty_prompt(const at::Tensor& context, const checkpoint::StateDict& weights,
                        const std::filesystem::path& file) {
  if (context.size(1) != kUmt5Width) return;
  const auto is_8_bit = [](const auto& entry) { return entry.second.element_size() == 1; };
  if (std::ranges::any_of(weights, is_8_bit)) {
    log::info(
        "umT5: the weights are quantised, so the embedding is not compared with known values");
    return;
  }
  std::array<double, 6> values{};
  std::ranges::transform(kKnownChannels, values.begin(),
                         [&](std::int64_t channel) { return context[0][channel].item<double>(); });
  const auto agree = [](double a, double b) { return std::abs(a - b) <= kPromptTolerance; };
  if (std::ranges::equal(values, kKnownValues, agree)) {
    log::info("umT5: the empty prompt's embedding matches the six known values");
    return;
  }
  log::warn(
      "{}: the empty prompt's embedding differs from that of the published umT5: its first and "
      "last three values are {:.4f} instead of {:.4f}. If this should be the published encoder, "
      "check the file (oasis-models verify wan2.1-umt5), and report a bug if it is intact",
      file.string(), fmt::join(values, ", "), fmt::join(kKnownValues, ", "));
}

}  // namespace oasis::convert

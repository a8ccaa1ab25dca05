#include "model/realesrgan/probe_image.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <cmath>
#include <cstdint>

#include "model/realesrgan/frame_network.h"

namespace oasis::realesrgan {
namespace {

/// Returns smooth grey waves as a clip `[1, 3, 1, side, side]` in [-0.7, 0.7]. They are the same
/// image at every size, and leave a denoiser or a colour model nothing to remove.
at::Tensor probe_waves(std::int64_t side) {
  const at::Tensor place = (at::arange(side, at::kFloat) + 0.5) / static_cast<double>(side);
  const at::Tensor x = place.unsqueeze(0), y = place.unsqueeze(1);
  const at::Tensor waves = 0.35 * (at::sin(7 * x + 2 * y) + at::sin(6 * y - 3 * x));
  return waves.expand({1, 3, 1, side, side});
}

}  // namespace

std::string probe_network(const model::ModelCard& card, const checkpoint::StateDict& weights) {
  constexpr std::int64_t side = 16;
  const at::Tensor expected = probe_waves(side * card.scale);
  const at::Tensor error = make_frame_network(card, weights, {c10::Device(c10::kCPU), c10::kFloat})
                               ->upscale(probe_waves(side)) -
                           expected;
  // Both are relative to the image's contrast. A flat result has a spread of 1.
  const double contrast = expected.std().item<double>();
  const double spread = error.std().item<double>() / contrast;
  const double shift = std::abs(error.mean().item<double>()) / contrast;
  if (spread < 0.75 && shift < 2) return {};
  const char* cause =
      card.network != "span" ? "it is untrained or damaged, or was trained with another input "
                               "range or activation"
      : weights.contains("no_norm")
          ? "this SPAN was trained with input normalisation, although the file says no_norm"
          : "this SPAN was trained with input range 1 instead of 255 (img_range), which the file "
            "does not record";
  return fmt::format(
      "{} turns a test image into something unrelated, so check the output. The likely cause: {}",
      card.name, cause);
}

}  // namespace oasis::realesrgan

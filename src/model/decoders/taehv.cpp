#include "model/decoders/taehv_net.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "config/config_node.h"
#include "model/bicubic_x4.h"
#include "model/decoders/decoder.h"
#include "nn/conv/video_conv.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

/// Latent frames per step; the network is fastest while its frames stay in the caches.
constexpr std::int64_t light_latents_per_step = 1;

/// As published it makes frames in [0, 1]; a conditional one makes what is to be added to bicubic
/// x4 and, unless `conditioned` is false, sees the LQ frames.
class Taehv final : public Decoder {
 public:
  Taehv(const TaehvConfig& config, bool conditional, const at::TensorOptions& weights)
      : network_(config, weights),
        conditional_(conditional),
        conditioned_(config.condition_channels > 0) {}

  at::Tensor decode(const at::Tensor& latent, const at::Tensor& lq,
                    const at::Tensor& sees_lq) const override {
    at::Tensor seen = condition(lq);
    if (seen.defined() && sees_lq.defined()) seen = seen * sees_lq.view({-1, 1, 1, 1, 1});
    const at::Tensor made = network_.decode(latent, seen);
    return conditional_ ? made + bicubic_x4(lq) : made * 2 - 1;
  }
  at::Tensor decode_streamed(const at::Tensor& latent, const at::Tensor& lq) const override {
    at::Tensor made = network_.decode_streamed(latent, light_latents_per_step, condition(lq));
    return conditional_ ? made.add_(bicubic_x4(lq)) : made * 2 - 1;
  }
  const nn::NamedTensors& parameters() const override { return network_.parameters(); }

 private:
  at::Tensor condition(const at::Tensor& lq) const {
    return conditioned_ ? stack_frames(lq) : at::Tensor();
  }

  TaehvDecoder network_;
  bool conditional_;
  bool conditioned_;
};

class TaehvDecoderConfig final : public DecoderConfig {
 public:
  TaehvDecoderConfig(const TaehvConfig& config, bool conditional, std::string encoder = "")
      : config_(config), conditional_(conditional), encoder_(std::move(encoder)) {}

  std::string kind() const override { return conditional_ ? "light_conditional" : "taehv"; }
  std::string text() const override;
  std::unique_ptr<Decoder> make(const at::TensorOptions& weights) const override {
    return std::make_unique<Taehv>(config_, conditional_, weights);
  }
  bool sees_lq() const override { return config_.condition_channels > 0; }
  bool adds_to_bicubic() const override { return conditional_; }

  double macs(const LatentSize& latent) const override;
  std::int64_t step_bytes(const ClipExtent& lq, std::int64_t element) const override;
  std::int64_t gpu_bytes(const ClipExtent& lq, std::int64_t element, bool fused) const override;
  TrainingBytes training_bytes(const TrainingClips& clips) const override;

 private:
  /// Channels that the condition adds behind a step.
  std::int64_t joined(std::size_t step) const {
    if (step == 0) return config_.condition_channels;
    return step == 2 && config_.condition_frames ? config_.frame_channels() : 0;
  }
  std::int64_t step_values() const;

  TaehvConfig config_;
  bool conditional_;
  std::string encoder_;  ///< the sizes of the Wan encoder; empty if they are the published ones
};

std::string TaehvDecoderConfig::text() const {
  const TaehvConfig usual;
  std::string line =
      fmt::format("{{kind: {}, widths: [{}]", kind(), fmt::join(config_.widths, ", "));
  if (config_.blocks != usual.blocks) {
    line += fmt::format(", blocks: [{}]", fmt::join(config_.blocks, ", "));
  }
  if (config_.head_upscale != 1) line += fmt::format(", head_upscale: {}", config_.head_upscale);
  if (conditional_ && !sees_lq()) line += ", conditioned: false";
  if (config_.condition_frames) line += ", condition_frames: true";
  if (config_.condition_neighbours != 0) {
    line += fmt::format(", neighbours: {}", config_.condition_neighbours);
  }
  if (config_.align) line += ", align: true";
  if (config_.negative_slope != 0) {
    line += fmt::format(", negative_slope: {}", config_.negative_slope);
  }
  if (!encoder_.empty()) line += ", encoder: " + encoder_;
  return line + "}";
}

double TaehvDecoderConfig::macs(const LatentSize& latent) const {
  const auto width = [this](std::size_t level) {
    return static_cast<double>(config_.widths[level]);
  };
  // A block has convolutions of 2C, C and C to C.
  const auto blocks = [&](std::size_t level) {
    return static_cast<double>(config_.blocks[level]) * 36 * width(level) * width(level);
  };
  auto positions = static_cast<double>(latent.positions());
  double macs = positions * 9 * static_cast<double>(config_.latent_channels) * width(0);
  for (std::size_t step = 0; step < 3; ++step) {
    const double time = config_.time_upscale[step] ? 2 : 1;
    macs += positions * (blocks(step) + time * width(step) * width(step));
    positions *= time * (config_.space_upscale[step] ? 4 : 1);
    macs += positions * 9 * (width(step) + static_cast<double>(joined(step))) * width(step + 1);
  }
  const auto out = static_cast<double>(3 * config_.head_upscale * config_.head_upscale);
  return macs + positions * (blocks(3) + 9 * width(3) * out);
}

/// Values per LQ pixel for one latent frame.
std::int64_t TaehvDecoderConfig::step_values() const {
  constexpr std::int64_t quarters = 4;  // areas count in quarters of an LQ pixel
  std::int64_t area = 1;                // of the latent
  std::int64_t frames = 1;
  std::int64_t most = 0;
  for (std::size_t level = 0; level < 3; ++level) {
    const std::int64_t width = config_.widths[level];
    // A block: its input, the frames before, both joined, and two results.
    most = std::max(most, 7 * width * frames * area);
    frames *= config_.time_upscale[level] ? 2 : 1;
    area *= config_.space_upscale[level] ? 4 : 1;
    // The enlarged frames, joined, in the convolution's layout and in its blocks; its result too.
    most =
        std::max(most, (4 * (width + joined(level)) + config_.widths[level + 1]) * frames * area);
  }
  if (config_.blocks[3] > 0) most = std::max(most, 7 * config_.widths[3] * frames * area);
  // The last convolution's result, and again with its values in their places.
  const std::int64_t out = 3 * config_.head_upscale * config_.head_upscale;
  most = std::max(most, (2 * config_.widths[3] + 2 * out) * frames * area);
  return most / quarters;
}

std::int64_t TaehvDecoderConfig::step_bytes(const ClipExtent& lq, std::int64_t element) const {
  constexpr std::int64_t fp32 = 4;
  const std::int64_t pixels = lq.height * lq.width;
  const std::int64_t widest = std::ranges::max(config_.widths);
  const bool transforms_filters = element == fp32 && !conditional_;
  const std::int64_t bytes = light_latents_per_step * step_values() * pixels * element +
                             (transforms_filters ? nn::video_conv_filter_bytes(widest, widest) : 0);
  if (!config_.condition_frames) return bytes;
  const std::int64_t all = ((lq.frames + 2) / 4 + 1) * 4 * pixels;
  // Every frame's neighbours, apart and joined, and the flows to them and back.
  const std::int64_t neighbours =
      2 * config_.frame_channels() * all * (config_.align ? fp32 : element);
  return bytes + neighbours + (config_.align ? 4 * config_.condition_neighbours * all * fp32 : 0);
}

/// The fullest moment is the last step, or when the parts of the result are joined.
std::int64_t TaehvDecoderConfig::gpu_bytes(const ClipExtent& lq, std::int64_t element, bool) const {
  constexpr std::int64_t fp32 = 4;
  const std::int64_t pixels = lq.height * lq.width;
  const std::int64_t frames = ((lq.frames + 2) / 4 + 1) * 4;  // with those that are trimmed
  // Each block remembers a view of its whole input. Areas count in quarters of an LQ pixel.
  std::int64_t remembered = 0, area = 1;
  for (std::size_t level = 0; level < 4; ++level) {
    remembered += config_.blocks[level] * config_.widths[level] * area;
    if (level == 3) break;
    if (config_.time_upscale[level]) area *= 2;
    if (config_.space_upscale[level]) area *= 4;
  }
  std::int64_t per_frame = sees_lq() ? 3 * fp32 : 0;
  if (config_.condition_frames) per_frame += config_.frame_channels() * element;
  if (config_.align) per_frame += 2 * fp32;
  const std::int64_t held = pixels * (remembered / 4 * element + frames * per_frame);
  const std::int64_t parts = result_bytes({frames, lq.height, lq.width});
  // An unconditional decoder scales its result in two steps.
  const std::int64_t joining = result_bytes(lq) * (conditional_ ? 1 : 2);
  return held + parts + std::max(joining, step_values() * pixels * element);
}

/// Per position of a level: 20 vectors of its width for three blocks, and four of the last two
/// widths where the last layer works.
TrainingBytes TaehvDecoderConfig::training_bytes(const TrainingClips& clips) const {
  double share = 1.0 / 256;  // of the output's pixels, all frames: those of the latent
  double values = 0;
  const auto vectors = [this](std::size_t level) {
    return static_cast<double>((20 * config_.blocks[level] + 2) / 3 * config_.widths[level]);
  };
  for (std::size_t level = 0; level < 3; ++level) {
    values += vectors(level) * share;
    share *= (config_.space_upscale[level] ? 4 : 1) * (config_.time_upscale[level] ? 2 : 1);
  }
  values += (vectors(3) + 4 * static_cast<double>(config_.widths[2] + config_.widths[3])) * share;
  const double kept = values * static_cast<double>(clips.element) * clips.output_pixels;
  return {kept, 1.12 * kept};
}

TaehvConfig read_widths(const config::ConfigNode& node, const WanVaeConfig& vae) {
  TaehvConfig config;
  config.latent_channels = vae.z_dim;
  const auto widths = node.integers("widths", config.widths.size());
  std::copy(widths.begin(), widths.end(), config.widths.begin());
  return config;
}

}  // namespace

std::shared_ptr<const DecoderConfig> read_taehv(const config::ConfigNode& node, WanVaeConfig& vae) {
  std::string encoder;
  if (node.has("encoder")) {
    const config::ConfigNode sizes = node.child("encoder");
    if (sizes.text("kind") != "wan_vae") sizes.fail("kind", "the encoder's kind must be wan_vae");
    encoder = read_decoder(sizes, vae)->text();
  }
  return std::make_shared<TaehvDecoderConfig>(read_widths(node, vae), /*conditional=*/false,
                                              encoder);
}

std::shared_ptr<const DecoderConfig> read_light_conditional(const config::ConfigNode& node,
                                                            WanVaeConfig& vae) {
  TaehvConfig config = read_widths(node, vae);
  config.condition_channels = node.boolean("conditioned", true) ? 12 : 0;
  config.named_head = true;
  if (node.has("blocks")) {
    const auto blocks = node.integers("blocks", config.blocks.size());
    std::copy(blocks.begin(), blocks.end(), config.blocks.begin());
  }
  config.head_upscale = node.integer("head_upscale", config.head_upscale);
  if (config.head_upscale == 4) config.space_upscale = {true, false, false};
  if (config.head_upscale != 1 && config.head_upscale != 4) {
    node.fail(
        "head_upscale",
        "'head_upscale' must be 1 (the decoder stages upscale) or 4 (the last layer upscales)");
  }
  config.condition_frames = node.boolean("condition_frames", config.condition_frames);
  config.condition_neighbours = node.integer("neighbours", config.condition_neighbours);
  config.align = node.boolean("align", config.align);
  config.negative_slope = node.number("negative_slope", config.negative_slope);
  try {
    validate(config);
  } catch (const Error& error) {
    node.fail("widths", error.what());
  }
  return std::make_shared<TaehvDecoderConfig>(config, /*conditional=*/true);
}

at::Tensor stack_frames(const at::Tensor& lq) {
  const at::Tensor before = lq.size(2) > 3 ? lq.narrow(2, 1, 3).flip({2})
                                           : lq.narrow(2, 0, 1).expand({-1, -1, 3, -1, -1});
  const at::Tensor padded = at::cat({before, lq}, 2);
  return padded.unflatten(2, {padded.size(2) / 4, 4}).transpose(2, 3).flatten(1, 2);
}

}  // namespace oasis::model

#include "model/wan/wan_vae.h"

#include <ATen/core/grad_mode.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/config_node.h"
#include "model/decoders/decoder.h"
#include "nn/conv/frame_pool.h"
#include "nn/conv/onednn.h"
#include "nn/conv/video_conv.h"
#include "nn/conv/video_conv_filters.h"

namespace oasis::model {
namespace {

constexpr std::int64_t frames_per_latent = 4;

/// Latent frames per step: two, which the deep levels need to fill the machine, unless a
/// convolution's input at the outermost level (2 frames more than the step gives) would pass 2^30
/// values. With one, outputs up to 2560x1440 stay below the 2^31 of convolutions' fast kernels.
std::int64_t latents_per_step(std::int64_t width, std::int64_t output_pixels) {
  constexpr std::int64_t most_values = std::int64_t{1} << 30;
  return (2 * frames_per_latent + 2) * width * output_pixels <= most_values ? 2 : 1;
}

/// Whether inference on the CPU decodes with a `FramePool`. It then takes one latent per step,
/// since a second one doubles the working memory and gains little.
bool decodes_with_pool(std::int64_t width, std::int64_t output_pixels, std::int64_t element) {
  return element == sizeof(float) && nn::onednn::multiplies(at::kFloat) &&
         width * output_pixels * element >= nn::FramePool::kMinBytes;
}

/// Whether `allow_bf16_caches` has an effect. To save memory, a step then always takes one latent.
bool caches_in_bf16(c10::Device device, std::int64_t element) {
  return device.is_cpu() && element == sizeof(float) && nn::onednn::multiplies(at::kFloat);
}

class WanDecoder final : public Decoder {
 public:
  WanDecoder(const WanVaeConfig& vae, const at::TensorOptions& weights)
      : network_(vae, weights), width_(vae.dim) {}

  at::Tensor decode(const at::Tensor& latent, const at::Tensor&, const at::Tensor&) const override {
    return network_.decode(latent);
  }
  at::Tensor decode_streamed(const at::Tensor& latent, const at::Tensor&) const override {
    const std::int64_t output_pixels = 64 * latent.size(3) * latent.size(4);
    const at::Tensor& weight = parameters().front().second;
    if (!is_for_inference_ || !weight.is_cpu() ||
        !decodes_with_pool(width_, output_pixels, weight.element_size())) {
      const bool is_short =
          has_bf16_caches_ && caches_in_bf16(weight.device(), weight.element_size());
      return network_.decode_streamed(latent,
                                      is_short ? 1 : latents_per_step(width_, output_pixels));
    }
    const nn::FramePool pool;
    return network_.decode_streamed(latent, 1);
  }
  void pack_weights() override { is_for_inference_ = true; }
  void set_recompute(bool on) override { network_.set_recompute(on); }
  void use_temporal_winograd() override { network_.use_temporal_winograd(); }
  void allow_bf16_caches() override {
    has_bf16_caches_ = true;
    network_.allow_bf16_caches();
  }
  const nn::NamedTensors& parameters() const override { return network_.parameters(); }

 private:
  WanVaeDecoder network_;
  std::int64_t width_;
  bool has_bf16_caches_ = false;
  bool is_for_inference_ = false;
};

class WanEncoder final : public Encoder {
 public:
  WanEncoder(const WanVaeConfig& vae, const at::TensorOptions& weights)
      : network_(vae, weights), vae_(vae) {}

  at::Tensor encode(const at::Tensor& video) const override { return network_.encode(video); }
  at::Tensor encode_streamed(const at::Tensor& video) const override {
    const at::NoGradGuard no_grad;
    return network_.encode_streamed(video, /*groups_per_step=*/1);
  }
  const nn::NamedTensors& parameters() const override { return network_.parameters(); }

  /// The layers remember 15 frames of the outermost level. A step needs as much for each of its
  /// frames as in the decoder (`step_bytes` and `gpu_bytes`).
  EncoderCost cost(std::int64_t frames, std::int64_t pixels, bool fused) const override {
    const at::Tensor& weight = parameters().front().second;
    const std::int64_t element = weight.element_size(), frame = vae_.dim * pixels;
    const std::int64_t step = std::clamp<std::int64_t>(frames - 1, 1, frames_per_latent);
    std::int64_t per_frame = fused ? 3 : (element == 2 ? 10 : 6), filters = 0;
    if (weight.is_cpu()) {
      per_frame = element == 2 ? 4 : 10;
      const std::int64_t widest = vae_.dim * std::ranges::max(vae_.dim_mult);
      filters = element == 2 ? 0 : nn::video_conv_filter_bytes(widest, widest);
    }
    return {(15 + per_frame * step + 2) * frame * element + filters, (step + 2) * frame};
  }

 private:
  WanVaeEncoder network_;
  WanVaeConfig vae_;
};

/// A residual block of two 3x3x3 convolutions, with a 1x1x1 shortcut where the width changes.
double residual_macs(double in, double out, double positions) {
  const double shortcut = in == out ? 0 : in * out;
  return positions * (27 * (in * out + out * out) + shortcut);
}

/// One attention head over all positions of each frame: qkv and proj, QK and AV.
double frame_attention_macs(double width, double frames, double positions) {
  return frames * positions * (4 * width * width + 2 * positions * width);
}

class WanDecoderConfig final : public DecoderConfig {
 public:
  explicit WanDecoderConfig(const WanVaeConfig& vae) : vae_(vae) {}

  std::string kind() const override { return "wan_vae"; }
  std::string text() const override {
    return fmt::format(
        "{{kind: wan_vae, dim: {}, dim_mult: [{}], num_res_blocks: {}, temporal_downsample: [{}]}}",
        vae_.dim, fmt::join(vae_.dim_mult, ", "), vae_.num_res_blocks,
        fmt::join(vae_.temporal_downsample, ", "));
  }
  std::unique_ptr<Decoder> make(const at::TensorOptions& weights) const override {
    return std::make_unique<WanDecoder>(vae_, weights);
  }
  bool is_vae() const override { return true; }

  /// Every frame by the whole 3-D kernel: a first-principles count of `vae.py`.
  double macs(const LatentSize& latent) const override;

  /// In frames of the outermost level: 25 that the layers remember, and for each frame of a step 4
  /// (bf16) or 10 (fp32) of inputs, results and what convolutions on the CPU reorder or transform.
  /// In fp32 the widest layer's transformed filters come on top.
  std::int64_t step_bytes(const ClipExtent& lq, std::int64_t element) const override {
    const std::int64_t pixels = 16 * lq.height * lq.width;
    const std::int64_t frames = frames_per_latent * latents_per_step(vae_.dim, pixels);
    const std::int64_t filters = element == 2 ? 0 : nn::video_conv_filter_bytes(widest(), widest());
    return (25 + (element == 2 ? 4 : 10) * frames) * vae_.dim * pixels * element + filters;
  }

  /// With a pool, a step has four frames, and each takes five: a block's input, a convolution's
  /// input and result, the cache that they replace, and the heap's share. Channels that do not
  /// fill whole vectors need padded copies of the input and the result as well.
  std::int64_t packed_step_bytes(const ClipExtent& lq, std::int64_t element,
                                 bool bf16_caches) const override {
    const std::int64_t pixels = 16 * lq.height * lq.width;
    const std::int64_t frame = vae_.dim * pixels * element, step = frames_per_latent * frame;
    if (!decodes_with_pool(vae_.dim, pixels, element)) {
      if (!bf16_caches || !caches_in_bf16(at::kCPU, element)) return step_bytes(lq, element);
      return 25 * frame / 2 + 10 * step + nn::video_conv_filter_bytes(widest(), widest());
    }
    const std::int64_t lanes = nn::whole_lanes(vae_.dim);
    const std::int64_t padded = lanes == vae_.dim ? 0 : 2 * step / vae_.dim * lanes;
    return 25 * frame / (bf16_caches ? 2 : 1) + 5 * step + padded +
           nn::video_conv_filter_bytes(widest(), widest()) +
           std::min(4 * step, nn::video_conv_block_bytes(widest()));
  }

  /// The input of the last upsampling's convolution: a step's frames at twice the outer width.
  std::int64_t largest_tensor(const ClipExtent& lq) const override {
    const std::int64_t pixels = 16 * lq.height * lq.width;
    return frames_per_latent * latents_per_step(vae_.dim, pixels) * 2 * vae_.dim * pixels;
  }

  /// In frames of the outermost level: 25 that the layers remember. For each frame of a step, a
  /// block has its input, a convolution's result and the padded norm of that; LibTorch's operators
  /// add the biased input and three steps of the norm in float32.
  std::int64_t gpu_bytes(const ClipExtent& lq, std::int64_t element, bool fused) const override {
    const std::int64_t pixels = 16 * lq.height * lq.width;
    const std::int64_t frames = std::clamp<std::int64_t>(
        lq.frames - 1, 1, frames_per_latent * latents_per_step(vae_.dim, pixels));
    const std::int64_t frame = vae_.dim * pixels * element;
    const std::int64_t per_frame = fused ? 3 : (element == 2 ? 10 : 6);
    const std::int64_t result = result_bytes(lq);
    return 25 * frame + result + std::max((per_frame * frames + 2) * frame, result);
  }

  /// In frames of the outermost level. The layers keep 11 for each output frame, the causal state
  /// between two latent frames is 25, and the backward pass of one latent frame works with 60.
  TrainingBytes training_bytes(const TrainingClips& clips) const override {
    constexpr double per_frame = 11, state = 25, working = 60;
    const auto frames = static_cast<double>(clips.frames);
    const double unit =
        clips.output_pixels / frames * static_cast<double>(vae_.dim * clips.element);
    if (!clips.recomputed) {
      return {unit * per_frame * frames, unit * (per_frame * frames + working)};
    }
    // The state behind frame 0 is half as large.
    const double kept = state * std::max(0.0, (frames - 1) / 4 - 0.5);
    return {unit * kept, unit * (kept + per_frame * std::min(frames, 4.0) + working)};
  }

 private:
  std::int64_t widest() const { return vae_.dim * std::ranges::max(vae_.dim_mult); }

  WanVaeConfig vae_;
};

double WanDecoderConfig::macs(const LatentSize& latent) const {
  const auto levels = vae_.dim_mult.size();
  const auto width_of = [this](std::size_t level) {
    return static_cast<double>(vae_.dim * vae_.dim_mult[level]);
  };
  auto frames = static_cast<double>(latent.frames);
  auto area = static_cast<double>(latent.height * latent.width);
  const auto channels = static_cast<double>(vae_.z_dim);
  double width = width_of(levels - 1);
  double macs = frames * area * channels * (channels + 27 * width);
  macs += 2 * residual_macs(width, width, frames * area);
  macs += frame_attention_macs(width, frames, area);
  for (std::size_t level = 0; level < levels; ++level) {
    const double out = width_of(levels - 1 - level);
    for (std::int64_t block = 0; block <= vae_.num_res_blocks; ++block) {
      macs += residual_macs(width, out, frames * area);
      width = out;
    }
    if (level + 1 == levels) break;
    if (vae_.temporal_downsample[levels - 2 - level]) {
      macs += (frames - 1) * area * 3 * width * 2 * width;  // the first frame is not doubled
      frames = 2 * frames - 1;
    }
    area *= 4;
    macs += frames * area * 9 * width * width / 2;
    width /= 2;
  }
  return macs + frames * area * 27 * width * 3;
}

}  // namespace

std::unique_ptr<Encoder> DecoderConfig::make_encoder(const WanVaeConfig& latent,
                                                     const at::TensorOptions& weights) const {
  return std::make_unique<WanEncoder>(latent, weights);
}

std::shared_ptr<const DecoderConfig> read_wan_vae(const config::ConfigNode& node,
                                                  WanVaeConfig& vae) {
  vae.dim = node.integer("dim", vae.dim);
  vae.num_res_blocks = node.integer("num_res_blocks", vae.num_res_blocks);
  if (node.has("dim_mult")) vae.dim_mult = node.integers("dim_mult");
  if (node.has("temporal_downsample")) {
    vae.temporal_downsample = node.booleans("temporal_downsample");
  }
  if (vae.dim_mult.size() != vae.temporal_downsample.size() + 1) {
    node.fail("dim_mult",
              "'decoder.temporal_downsample' should have one entry less than 'dim_mult'");
  }
  return std::make_shared<WanDecoderConfig>(vae);
}

}  // namespace oasis::model

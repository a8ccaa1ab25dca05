#include "model/wan/wan_vae.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <functional>

#include "core/work_stage.h"
#include "model/wan/vae_layers.h"
#include "nn/recompute.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::model {
namespace {

/// The mean and deviation of each latent channel, by which the DiT's latents are normalised. In
/// float32 whatever the network's dtype; without statistics the latents stay as they are.
class LatentStatistics {
 public:
  LatentStatistics(const WanVaeConfig& config, c10::Device device) {
    if (config.latents_mean.empty()) return;
    const auto per_channel = [device](const std::vector<double>& values) {
      return at::tensor(values, at::kDouble).to(device, at::kFloat).view({1, -1, 1, 1, 1});
    };
    mean_ = per_channel(config.latents_mean);
    std_ = per_channel(config.latents_std);
  }

  /// `[B, z_dim, n, h, w]` as the VAE has it -> as the DiT sees it.
  at::Tensor normalised(const at::Tensor& latent) const {
    if (!mean_.defined()) return latent;
    const c10::Device device = latent.device();  // Python can move a loaded network
    return (latent.to(at::kFloat) - mean_.to(device)) * std_.to(device).reciprocal();
  }

  /// The way back, in the dtype of the latent.
  at::Tensor denormalised(const at::Tensor& latent) const {
    if (!mean_.defined()) return latent;
    const c10::Device device = latent.device();
    return (latent.to(at::kFloat) * std_.to(device) + mean_.to(device)).to(latent.scalar_type());
  }

 private:
  at::Tensor mean_, std_;  ///< `[1, z_dim, 1, 1, 1]`; undefined without statistics
};

/// The last layer of both halves.
class Head {
 public:
  Head(nn::ParameterStore& store, const std::string& name, std::int64_t in, std::int64_t out)
      : norm_(store, name + ".0.gamma", in), conv_(store, name + ".2", in, out, 3, 3) {}

  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const {
    return conv_.forward(x, stream, &norm_);
  }

 private:
  NormSilu norm_;
  CausalConv3d conv_;
};

/// `step` of frame 0 and then of `at_once` frames of `x` at a time, one behind another.
template <class Step>
at::Tensor in_parts(const char* name, const at::Tensor& x, std::int64_t at_once, const Step& step) {
  if (at_once < 1) throw Error("the Wan VAE needs at least one frame per step");
  CausalStream stream;
  std::vector<at::Tensor> parts;
  WorkStage stage(name, x.size(2));
  for (std::int64_t at = 0; at < x.size(2);) {
    const std::int64_t count = at == 0 ? 1 : std::min(at_once, x.size(2) - at);
    stage.next(count);
    parts.push_back(step(x.narrow(2, at, count), stream));
    at += count;
  }
  return at::cat(parts, 2);
}

/// `first`, then the slots of `stream`; an unused slot is a tensor without elements.
std::vector<at::Tensor> pack_slots(const at::Tensor& first, const CausalStream& stream) {
  std::vector<at::Tensor> all = {first};
  for (const at::Tensor& slot : stream.slots) {
    all.push_back(slot.defined() ? slot : at::empty({0}, first.options()));
  }
  return all;
}

void unpack_slots(const std::vector<at::Tensor>& all, CausalStream& stream) {
  stream.slots.assign(all.begin() + 1, all.end());
  for (at::Tensor& slot : stream.slots) {
    if (slot.numel() == 0) slot.reset();
  }
}

/// Returns `x`, as a tensor that requires a gradient if one of `parameters` does. A layer looks
/// only at its input to decide whether it may use kernels without a backward pass.
at::Tensor tracked_if_trained(const at::Tensor& x, const nn::NamedTensors& parameters) {
  const auto is_trained = [](const auto& item) { return item.second.requires_grad(); };
  const bool needs_tracking = at::GradMode::is_enabled() && !x.requires_grad() &&
                              std::ranges::any_of(parameters, is_trained);
  return needs_tracking ? x.detach().requires_grad_() : x;
}

/// The frames that make whole latents: 1 + 4n.
at::Tensor whole_groups(const at::Tensor& video) {
  return video.narrow(2, 0, 1 + (video.size(2) - 1) / 4 * 4);
}

}  // namespace

WanVaeConfig WanVaeConfig::wan21() {
  WanVaeConfig config;
  config.latents_mean = {-0.7571, -0.7089, -0.9113, 0.1075,  -0.1745, 0.9653,  -0.1517, 1.5508,
                         0.4134,  -0.0715, 0.5517,  -0.3632, -0.1922, -0.9497, 0.2503,  -0.2921};
  config.latents_std = {2.8184, 1.4541, 2.3275, 2.6558, 1.2196, 1.7708, 2.6052, 2.0743,
                        3.2687, 2.1526, 2.8652, 1.5579, 1.6382, 1.1253, 2.8251, 1.9160};
  return config;
}

/// The layers of one half in the order of their use, which is that of their parameters too.
struct WanVaeHalf {
  using Layer = std::function<at::Tensor(const at::Tensor& x, CausalStream& stream)>;

  WanVaeHalf(const WanVaeConfig& config, c10::TensorOptions options)
      : statistics(config, options.device()), store(options) {}

  template <class Kind, typename... Sizes>
  std::shared_ptr<Kind> add(const std::string& name, Sizes... sizes) {
    const auto earlier = std::ssize(store.items());
    auto layer = std::make_shared<Kind>(store, name, sizes...);
    const nn::NamedTensors own(store.items().begin() + earlier, store.items().end());
    layers.emplace_back([layer, own](const at::Tensor& x, CausalStream& stream) {
      return layer->forward(tracked_if_trained(x, own), stream);
    });
    return layer;
  }

  void add_middle(const std::string& name, std::int64_t width) {
    add<ResidualBlock>(name + ".0", width, width);
    add<FrameAttention>(name + ".1", width);
    add<ResidualBlock>(name + ".2", width, width);
  }

  /// `input` has `input_frames_per_latent` frames for each latent frame but the video's first.
  at::Tensor run(const at::Tensor& input, std::int64_t input_frames_per_latent,
                 CausalStream& stream) const {
    stream.cursor = 0;
    stream.bf16_caches = bf16_caches;
    const std::int64_t first = stream.at_start ? 1 : 0;
    const std::int64_t latents = (input.size(2) - first) / input_frames_per_latent;
    at::Tensor x = input.to(store.items().front().second.scalar_type());
    for (const Layer& layer : layers) {
      stream.frames_per_latent = latents > 0 ? (x.size(2) - first) / latents : 1;
      x = layer(x, stream);
    }
    stream.at_start = false;
    return x;
  }

  at::Tensor decode(const at::Tensor& latent, CausalStream& stream) const {
    return run(statistics.denormalised(latent), 1, stream).to(latent.scalar_type());
  }

  /// The same, keeping only `latent` and the stream for the backward pass. The stream is an input
  /// and a result of what runs again there, so gradients reach the earlier frames.
  at::Tensor decode_checkpointed(const at::Tensor& latent, CausalStream& stream) const;

  at::Tensor encode(const at::Tensor& video, CausalStream& stream) const {
    const at::Tensor means = run(video, 4, stream).chunk(2, 1).front();  // the rest are variances
    return statistics.normalised(means).to(video.scalar_type());
  }

  LatentStatistics statistics;
  nn::ParameterStore store;
  std::vector<Layer> layers;
  /// The decoder's blocks behind an upsampling in time. The others get too few frames at once.
  std::vector<std::shared_ptr<ResidualBlock>> upsampled_blocks;
  bool bf16_caches = false;
};

at::Tensor WanVaeHalf::decode_checkpointed(const at::Tensor& latent, CausalStream& stream) const {
  const auto part = [this, at_start = stream.at_start](const std::vector<at::Tensor>& in) {
    CausalStream own;
    own.at_start = at_start;
    unpack_slots(in, own);
    const at::Tensor frames = decode(in.front(), own);
    return pack_slots(frames, own);
  };
  const std::vector<at::Tensor> results = nn::recompute_all(part, pack_slots(latent, stream));
  unpack_slots(results, stream);
  stream.at_start = false;
  return results.front();
}

WanVaeDecoder::WanVaeDecoder(const WanVaeConfig& config, c10::TensorOptions options)
    : half_(std::make_shared<WanVaeHalf>(config, options)) {
  std::int64_t width = config.dim * config.dim_mult.back();
  half_->add<Pointwise>("conv2", config.z_dim, config.z_dim);
  half_->add<CausalConv3d>("decoder.conv1", config.z_dim, width, 3, 3);
  half_->add_middle("decoder.middle", width);
  int number = 0;
  const auto name = [&number] { return "decoder.upsamples." + std::to_string(number++); };
  bool upsampled_in_time = false;
  for (std::size_t level = config.dim_mult.size(); level-- > 0;) {
    const std::int64_t out = config.dim * config.dim_mult[level];
    for (std::int64_t block = 0; block <= config.num_res_blocks; ++block, width = out) {
      const auto added = half_->add<ResidualBlock>(name(), width, out);
      if (upsampled_in_time) half_->upsampled_blocks.push_back(added);
    }
    if (level == 0) break;
    upsampled_in_time = upsampled_in_time || config.temporal_downsample[level - 1];
    half_->add<Upsample>(name(), width, config.temporal_downsample[level - 1]);
    width /= 2;
  }
  half_->add<Head>("decoder.head", width, 3);
}

at::Tensor WanVaeDecoder::decode(const at::Tensor& latent) const {
  if (recompute_) {
    return in_parts("decoding latent", latent, 1,
                    [&](const at::Tensor& part, CausalStream& stream) {
                      return half_->decode_checkpointed(part, stream);
                    });
  }
  // In the same parts, so that checkpointing does not change how a training step rounds.
  if (!without_gradients(latent)) return decode_streamed(latent, 1);
  CausalStream whole;
  return half_->decode(latent, whole);
}

at::Tensor WanVaeDecoder::decode_next(const at::Tensor& latent, CausalStream& stream) const {
  return half_->decode(latent, stream);
}

void WanVaeDecoder::use_temporal_winograd() {
  int overflowing = 0;
  for (const auto& block : half_->upsampled_blocks) {
    if (!block->use_temporal_winograd()) ++overflowing;
  }
  if (overflowing == 0) return;
  log::warn(
      "{} of the Wan decoder's blocks could overflow in fp16, and use the slower direct "
      "convolution instead of Winograd",
      overflowing);
}

void WanVaeDecoder::allow_bf16_caches() { half_->bf16_caches = true; }

at::Tensor WanVaeDecoder::decode_streamed(const at::Tensor& latent,
                                          std::int64_t latents_per_step) const {
  return in_parts(
      "decoding latent", latent, latents_per_step,
      [&](const at::Tensor& part, CausalStream& stream) { return half_->decode(part, stream); });
}

const nn::NamedTensors& WanVaeDecoder::parameters() const { return half_->store.items(); }

WanVaeEncoder::WanVaeEncoder(const WanVaeConfig& config, c10::TensorOptions options)
    : half_(std::make_shared<WanVaeHalf>(config, options)) {
  std::int64_t width = config.dim;
  half_->add<CausalConv3d>("encoder.conv1", 3, width, 3, 3);
  int number = 0;
  const auto name = [&number] { return "encoder.downsamples." + std::to_string(number++); };
  for (std::size_t level = 0; level < config.dim_mult.size(); ++level) {
    const std::int64_t out = config.dim * config.dim_mult[level];
    for (std::int64_t block = 0; block < config.num_res_blocks; ++block, width = out) {
      half_->add<ResidualBlock>(name(), width, out);
    }
    if (level + 1 == config.dim_mult.size()) break;
    half_->add<Downsample>(name(), width, config.temporal_downsample[level]);
  }
  half_->add_middle("encoder.middle", width);
  half_->add<Head>("encoder.head", width, 2 * config.z_dim);
  half_->add<Pointwise>("conv1", 2 * config.z_dim, 2 * config.z_dim);
}

at::Tensor WanVaeEncoder::encode(const at::Tensor& video) const {
  CausalStream stream;
  return half_->encode(whole_groups(video), stream);
}

at::Tensor WanVaeEncoder::encode_streamed(const at::Tensor& video,
                                          std::int64_t groups_per_step) const {
  return in_parts(
      "encoding frame", whole_groups(video), 4 * groups_per_step,
      [&](const at::Tensor& part, CausalStream& stream) { return half_->encode(part, stream); });
}

const nn::NamedTensors& WanVaeEncoder::parameters() const { return half_->store.items(); }

}  // namespace oasis::model

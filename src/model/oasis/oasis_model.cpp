#include "model/oasis/oasis_model.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/gpu_generation.h"
#include "core/precision.h"
#include "model/user_code.h"
#include "nn/attention/pattern_cost.h"
#include "oasis/core/error.h"
#include "oasis/model/adapter.h"

namespace oasis::model {
namespace {

constexpr std::int64_t fp32_bytes = 4;

std::int64_t dit_bytes(const WanDitConfig& dit, std::int64_t element, std::int64_t tokens) {
  // The residual, a norm and its modulation, q and k before and after the rotation: in fp32.
  const std::int64_t wide = 6 * dit.dim * fp32_bytes;
  const std::int64_t attention = 6 * dit.dim * element;
  const std::int64_t feed_forward = 2 * dit.ffn_dim * element;
  return tokens * (wide + std::max(attention, feed_forward));
}

}  // namespace

/// One model of `split`. The two may run on different threads, so each reads only its own clocks.
class OasisModel::Half final : public ClipModel {
 public:
  Half(OasisModel& whole, const FramewiseDecoder& decoder, bool restores)
      : whole_(whole), decoder_(decoder), restores_(restores) {}

  at::Tensor upscale(const at::Tensor& lq) override {
    const at::NoGradGuard no_grad;
    if (restores_) return decoder_.to_frames(whole_.latent_of(lq));
    const StageTimer timer(whole_.times_.decode, device());
    return decoder_.upscale_frames(lq.to(device(), at::kFloat));
  }

  ClipRules rules() const override {
    ClipRules rules = whole_.rules();
    if (restores_) rules.scale = 1;
    return rules;
  }

  StageTimes times() const override {
    const StageClocks& clocks = whole_.times_;
    if (restores_) return {.project = clocks.project.seconds(), .dit = clocks.dit.seconds()};
    return {.decode = clocks.decode.seconds()};
  }

  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    if (!restores_) return whole_.decoder_bytes({frames, height, width});
    const LatentCost dit = whole_.latent_cost(frames, height, width);
    return dit.cached_bytes + dit.working_bytes;
  }
  c10::Device device() const override { return whole_.device(); }
  std::string description() const override { return whole_.description(); }

 private:
  OasisModel& whole_;
  const FramewiseDecoder& decoder_;
  bool restores_;
};

OasisModel::OasisModel(Network network, const LoadOptions& options)
    : network_(std::move(network)), options_(options) {}

std::unique_ptr<OasisModel> OasisModel::load(const ModelFolder& folder,
                                             const LoadOptions& options) {
  if (!options.allow_edited_adapter) refuse_edited_adapter(folder, options.device);
  return for_inference(Network::load(folder, options, WeightsChoice::averaged,
                                     /*with_decoder=*/true, /*only_folded=*/true),
                       options);
}

std::unique_ptr<OasisModel> OasisModel::for_inference(Network network, const LoadOptions& options) {
  const at::NoGradGuard no_grad;
  const ModelDescription& about = network.about;
  if (about.head_map) {
    network.dit->set_head_patterns(about.head_map->layers, about.window);
    network.dit->sort_heads();
  }
  network.fold_conditioning();
  pack_block_weights(*network.dit);
  network.decoder->pack_weights();
  if (options.precision == at::kBFloat16) network.decoder->allow_bf16_caches();
  if (!options.direct_convolution) network.decoder->use_temporal_winograd();
  return std::make_unique<OasisModel>(std::move(network), options);
}

at::Tensor OasisModel::project(const at::Tensor& lq) {
  const StageTimer timer(times_.project, options_.device);
  return network_.project(lq.to(options_.device, at::kFloat));
}

at::Tensor OasisModel::restore(const at::Tensor& z_l) {
  const StageTimer timer(times_.dit, options_.device);
  return network_.restore(z_l);
}

at::Tensor OasisModel::decode(const at::Tensor& z_h, const at::Tensor& lq) {
  const StageTimer timer(times_.decode, options_.device);
  return network_.decoder->decode_streamed(z_h, lq.to(options_.device, at::kFloat));
}

at::Tensor OasisModel::upscale(const at::Tensor& lq) {
  const at::NoGradGuard no_grad;
  if (lq.dim() != 5 || lq.size(1) != 3 || lq.size(2) % 4 != 1 || lq.size(3) % 4 != 0 ||
      lq.size(4) % 4 != 0) {
    throw Error(
        fmt::format("the model takes clips [B, 3, 4n+1, h, w] with h and w multiples of 4, not {}",
                    fmt::join(lq.sizes().begin(), lq.sizes().end(), "x")));
  }
  const at::Tensor frames = lq.to(options_.device, at::kFloat);  // once for both ends
  if (!about().decoder->uses_latent()) return decode({}, frames);
  return decode(restore(project(frames)), frames);
}

bool OasisModel::takes_full_size() const {
  return has_latent() && (about().encodes_lq || about().projector == ProjectorMode::upsampled_8x);
}

at::Tensor OasisModel::restore_full_size(const at::Tensor& frames) {
  const at::NoGradGuard no_grad;
  const at::Tensor input = frames.to(options_.device, at::kFloat);
  const auto project_input = [&] {
    const StageTimer timer(times_.project, options_.device);
    return about().encodes_lq ? network_.encoder->encode_streamed(input)
                              : network_.projector->project_full_size(input);
  };
  const at::Tensor lq = bicubic_downscale(input, kScale);
  const at::Tensor result = decode(restore(network_.after_projector(project_input(), lq)), lq);
  // The input also replaces the bicubic upscaling to which such a decoder adds its output.
  return about().decoder->adds_to_bicubic() ? result.sub_(bicubic_x4(lq)).add_(input) : result;
}

std::optional<SplitModel> OasisModel::split() {
  const auto* decoder = dynamic_cast<const FramewiseDecoder*>(network_.decoder.get());
  if (decoder == nullptr) return {};
  return SplitModel{std::make_unique<Half>(*this, *decoder, /*restores=*/true),
                    std::make_unique<Half>(*this, *decoder, /*restores=*/false)};
}

ClipRules OasisModel::rules() const {
  ClipRules rules{.frame_step = 4, .size_step = 4, .min_size = 16};
  // Global heads take time by the square of the tokens: on a GPU, where memory would allow it, a
  // 720p input in one piece is 500,000 of them. The paper's test sets, up to 1080p output, are not
  // tiled, since a tile is all that a global head sees.
  if (options_.device.is_cuda()) rules.most_pixels = kMostDitPixels;
  if (about().tile > 0) rules.most_pixels = about().tile * about().tile;
  rules.most_frames = about().chunk;
  rules.chunk_overlap = about().overlap;
  return rules;
}

/// The largest of the transformer's part (tensors of all tokens that are alive together; attention
/// keeps no matrix of tokens x tokens) and the decoder's (its widest level for one step, and the
/// frames that are done).
std::int64_t OasisModel::peak_bytes(std::int64_t frames, std::int64_t height,
                                    std::int64_t width) const {
  const std::int64_t decoding = decoder_bytes({frames, height, width});
  const LatentCost dit = latent_cost(frames, height, width);
  return dit.cached_bytes + std::max(dit.working_bytes, 4 * dit.latent_bytes + decoding);
}

std::int64_t OasisModel::decoder_bytes(const ClipExtent& clip) const {
  const c10::ScalarType dtype = convolution_precision(options_.precision, options_.device);
  const auto element = static_cast<std::int64_t>(c10::elementSize(dtype));
  const DecoderConfig& decoder = *about().decoder;
  if (options_.device.is_cuda())
    return decoder.gpu_bytes(clip, element, has_fused_kernels(options_.device));
  // On the CPU: the parts of the result and their sum; joining them, and adding bicubic, holds the
  // result twice.
  const std::int64_t result = result_bytes(clip);
  // The outline of a custom model has no decoder, and that model does not pack its own.
  const std::int64_t step =
      network_.decoder
          ? decoder.packed_step_bytes(clip, element, options_.precision == at::kBFloat16)
          : decoder.step_bytes(clip, element);
  return result + std::max(step, result);
}

LatentCost OasisModel::latent_cost(std::int64_t frames, std::int64_t height,
                                   std::int64_t width) const {
  const auto element = static_cast<std::int64_t>(c10::elementSize(options_.precision));
  const std::int64_t tokens = ((frames + 2) / 4 + 1) * height * width / 16;
  const std::int64_t latent = 4 * tokens * about().vae.z_dim * fp32_bytes;
  const auto& map = about().head_map;
  LatentCost cost{latent, map ? nn::mask_cache_bytes(map->layers, tokens) : 0,
                  4 * latent + dit_bytes(about().dit, element, tokens),
                  tokens * about().dit.ffn_dim};
  if (network_.dit) cost.working_bytes += network_.dit->block_buffer_bytes();
  if (network_.adapter) {
    const TokenGrid grid{(frames + 2) / 4 + 1, (height + 3) / 4, (width + 3) / 4};
    cost.working_bytes += network_.adapter->activation_bytes(grid, /*with_gradients=*/false);
  }
  if (!about().encodes_lq) return cost;
  // The encoder runs before the DiT, on the upscaled clip. Upscaling may hold that clip twice.
  const std::int64_t upscaled = result_bytes({frames, height, width});
  const bool fused = has_fused_kernels(device());
  const EncoderCost encoder =
      network_.encoder->cost(frames, kScale * height * kScale * width, fused);
  cost.working_bytes =
      std::max({cost.working_bytes, 2 * upscaled, upscaled + encoder.bytes + 2 * latent});
  cost.largest_tensor =
      std::max({cost.largest_tensor, upscaled / fp32_bytes, encoder.largest_tensor});
  return cost;
}

std::int64_t OasisModel::largest_tensor(std::int64_t frames, std::int64_t height,
                                        std::int64_t width) const {
  const ClipExtent clip{frames, height, width};
  return std::max({about().decoder->largest_tensor(clip), result_bytes(clip) / fp32_bytes,
                   latent_cost(frames, height, width).largest_tensor});
}

const ModelDescription* description_of(const ClipModel& model) {
  const auto* oasis_model = dynamic_cast<const OasisModel*>(&model);
  return oasis_model == nullptr ? nullptr : &oasis_model->about();
}

std::string OasisModel::description() const {
  if (about().trained) return about().name;
  return fmt::format("{} (untrained: the output is {})", about().name,
                     about().decoder->adds_to_bicubic() ? "bicubic x4" : "meaningless");
}

}  // namespace oasis::model

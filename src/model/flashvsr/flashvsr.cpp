#include "model/flashvsr/flashvsr.h"

#include <ATen/Functions.h>
#include <ATen/core/grad_mode.h>

#include <utility>
#include <vector>

#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "core/interrupt.h"
#include "core/precision.h"
#include "model/flashvsr/memory.h"
#include "model/flashvsr/noise.h"
#include "model/flashvsr/published_names.h"
#include "model/flashvsr/runs.h"
#include "model/flashvsr/scenes.h"
#include "model/parameters.h"
#include "model/tiles.h"
#include "model/wan/large_dit.h"
#include "model/weights_room.h"

namespace oasis::flashvsr {
namespace {

constexpr std::int64_t kLookahead = 4;

at::TensorOptions weights_options(const model::LoadOptions& options) {
  return at::TensorOptions().dtype(options.precision).device(options.device);
}

/// Without the zeros at the end: the transformer counts as many rows as its `text_len` says, and
/// takes those that are not given for zeros.
at::Tensor without_last_zeros(const at::Tensor& prompt) {
  auto rows = prompt.size(0);
  while (rows > 0 && !prompt[rows - 1].any().item<bool>()) --rows;
  return prompt.narrow(0, 0, rows);
}

std::shared_ptr<model::WanDit> load_dit(model::WanDitConfig config, const Weights& weights,
                                        const Settings& settings,
                                        const model::LoadOptions& options) {
  config.text_len = weights.prompt.size(0);
  auto dit = model::open_large_dit(config, weights.dit, options, transformer_names);
  if (!dit) {
    model::require_room_for_dit(model::parameter_count(config), options);
    dit = std::make_shared<model::WanDit>(config, weights_options(options));
    checkpoint::load_strictly(model::frozen_parameters(*dit),
                              transformer_names(checkpoint::load_safetensors(weights.dit)),
                              "FlashVSR's transformer", checkpoint::SourcePages::release);
  }
  dit->fold_conditioning(settings.timestep, without_last_zeros(weights.prompt));
  model::pack_block_weights(*dit);
  return dit;
}

}  // namespace

FlashVsr::FlashVsr(const Settings& settings, const Weights& weights,
                   const model::LoadOptions& options)
    : settings_(settings),
      options_(options),
      projector_(settings.projector, settings.dit.dim, weights_options(options)),
      decoder_(make_decoder(settings, weights_options(options).dtype(convolution_precision(
                                          options.precision, options.device)))) {
  if (options.precision == at::kBFloat16) decoder_->allow_bf16_caches();
  const at::NoGradGuard no_grad;
  projector_.load(weights.projector, "FlashVSR's projector");
  checkpoint::load_strictly(decoder_->parameters(), weights.decoder, "FlashVSR's decoder",
                            checkpoint::SourcePages::release);
  const auto dit = load_dit(settings.dit, weights, settings, options);
  block_buffer_bytes_ = dit->block_buffer_bytes();
  transformer_ = std::make_unique<Transformer>(dit, settings.stream);
}

std::unique_ptr<FlashVsr> FlashVsr::load(const model::ModelFolder& model,
                                         const model::LoadOptions& options) {
  const std::filesystem::path& folder = model.path;
  const Settings settings = read_settings(model);
  check_files(model);
  const auto part = [&](const char* name) {
    return checkpoint::load_safetensors(verified_file(model, name));
  };
  Weights weights{part("projector.safetensors"), verified_file(model, "dit.safetensors"),
                  part("decoder.safetensors"), part("prompt.safetensors")["context"]};
  if (!weights.prompt.defined() || weights.prompt.dim() != 2) {
    throw checkpoint::unreadable(folder / "prompt.safetensors",
                                 "expected a tensor 'context' [rows, {}]", settings.dit.text_dim);
  }
  return std::make_unique<FlashVsr>(settings, weights, options);
}

std::int64_t FlashVsr::repeats() const {
  const auto given = options_.options.find("repeat-frames");
  return given == options_.options.end() ? 1 : std::stoll(given->second);
}

void FlashVsr::reset() {
  Past nothing;
  exchange(nothing);
  pasts_ = std::vector<Past>(tiles_.size());
  next_latent_ = 0;
  lookahead_.reset();
}

std::int64_t FlashVsr::frames_wanted() const { return 4 * chunk_latents() + (at_start() ? 1 : 0); }

at::Tensor FlashVsr::make_noise(const at::Tensor& lq) const {
  const auto channels = settings_.dit.in_channels, rows = lq.size(3) / 8, cols = lq.size(4) / 8;
  const bool pinned = !options_.device.is_cpu();  // a GPU fetches it when it is ready
  const at::Tensor noise = at::empty({1, channels, chunk_latents(), rows, cols},
                                     at::TensorOptions(at::kFloat).pinned_memory(pinned));
  for (std::int64_t i = 0; i < chunk_latents(); ++i) {
    noise.narrow(2, i, 1).copy_(latent_noise(next_latent_ + i, channels, rows, cols));
  }
  return noise.to(options_.device, /*non_blocking=*/true);
}

Chunk FlashVsr::next(const at::Tensor& lq, at::Tensor noise) {
  const at::NoGradGuard no_grad;
  if (!noise.defined()) noise = make_noise(lq);
  noise = noise.to(options_.device, at::kFloat);
  const auto seen = lq.to(options_.device, at::kFloat);
  Chunk chunk;
  const auto all = at_start() ? seen : at::cat({lookahead_, seen}, 2);
  chunk.lq = all.narrow(2, 0, all.size(2) - kLookahead);
  lookahead_ = all.narrow(2, all.size(2) - kLookahead, kLookahead).clone();

  if (tiles_.empty()) {
    chunk.latent = restore(noise, project(seen));
    chunk.frames = decode(chunk.latent, chunk.lq);
  } else {
    chunk.frames = upscale_tiles(seen, chunk.lq, noise);
  }
  next_latent_ += noise.size(2);
  ++chunks_;
  return chunk;
}

at::Tensor FlashVsr::upscale_tiles(const at::Tensor& seen, const at::Tensor& lq,
                                   const at::Tensor& noise) {
  at::Tensor frames = at::zeros(lq.sizes(), lq.options());
  for (std::size_t i = 0; i < tiles_.size(); ++i) {
    throw_if_interrupted();
    const Tile& tile = tiles_[i];
    const auto part = [&](const at::Tensor& x, std::int64_t pixels) {
      return x.narrow(3, tile.top / pixels, tile.height / pixels)
          .narrow(4, tile.left / pixels, tile.width / pixels);
    };
    exchange(pasts_[i]);
    const auto latent = restore(part(noise, 8), project(part(seen, 1)));
    part(frames, 1).addcmul_(decode(latent, part(lq, 1)), tile.weight);
    exchange(pasts_[i]);
  }
  return frames;
}

void FlashVsr::exchange(Past& past) {
  std::swap(past.projector, projector_.past());
  std::swap(past.transformer, transformer_->past());
  std::swap(past.decoder, decoder_->past());
}

at::Tensor FlashVsr::project(const at::Tensor& lq) {
  const model::StageTimer timer(times_.project, options_.device);
  return projector_.forward(lq);
}

at::Tensor FlashVsr::restore(const at::Tensor& noise, const at::Tensor& tokens) {
  const model::StageTimer timer(times_.dit, options_.device);
  return noise - settings_.sigma * transformer_->forward(noise, tokens);
}

at::Tensor FlashVsr::decode(const at::Tensor& latent, const at::Tensor& lq) {
  const model::StageTimer timer(times_.decode, options_.device);
  return decoder_->decode(latent, lq);
}

at::Tensor FlashVsr::upscale(const at::Tensor& lq) { return FlashVsrRuns(*this, {}).upscale(lq); }

std::unique_ptr<model::SceneModel> FlashVsr::scenes(const model::SceneSettings& settings) {
  return stream(settings, /*caches_on_host=*/false);
}

std::unique_ptr<model::SceneModel> FlashVsr::stream(const model::SceneSettings& settings,
                                                    bool caches_on_host) {
  return std::make_unique<FlashVsrScenes>(*this, settings, caches_on_host);
}

std::unique_ptr<model::ClipModel> FlashVsr::runs(const model::SceneSettings& settings) {
  return std::make_unique<FlashVsrRuns>(*this, stream_options(settings));
}

std::vector<std::int64_t> FlashVsr::run_lengths() const {
  constexpr std::int64_t longest = 80;
  const auto [first, later] = settings_.stream.chunk_latents;
  std::vector<std::int64_t> lengths{4 * first + 1 - kLookahead};
  while (lengths.front() + 4 * later <= longest) {
    lengths.insert(lengths.begin(), lengths.front() + 4 * later);
  }
  return lengths;
}

void FlashVsr::keep_caches_small(bool small) {
  transformer_->keep_caches(small ? at::TensorOptions(at::kBFloat16).device(at::kCPU)
                                  : at::TensorOptions());
}

void FlashVsr::use_tiles(std::vector<Tile> tiles) {
  tiles_ = std::move(tiles);
  reset();
}

std::int64_t FlashVsr::peak_bytes(std::int64_t frames, std::int64_t height,
                                  std::int64_t width) const {
  const auto whole = model::tiles_for(kTileRules, {width, height}, {}, 0);
  const model::StreamBytes bytes = stream_bytes(whole, /*caches_on_host=*/false);
  return bytes.held + bytes.working + model::result_bytes({frames, height, width});
}

model::StreamBytes FlashVsr::stream_bytes(const model::TilePlan& tiles, bool caches_on_host) const {
  model::StreamBytes bytes = flashvsr::stream_bytes(settings_, options_, tiles, caches_on_host);
  bytes.working += block_buffer_bytes_;
  return bytes;
}

std::string FlashVsr::description() const {
  return settings_.trained ? settings_.name : settings_.name + " (untrained)";
}

}  // namespace oasis::flashvsr

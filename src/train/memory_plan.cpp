#include "train/memory_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/precision.h"
#include "core/table.h"
#include "model/wan/dit_keys.h"
#include "model/wan/wan_dit_config.h"
#include "nn/attention/pattern_cost.h"
#include "oasis/core/device.h"
#include "oasis/model/adapter.h"
#include "train/lpips_sampling.h"
#include "train/training_plan.h"
#include "trainable/lora.h"

namespace oasis::train {
namespace {

constexpr double kFp32 = 4;

/// Bytes of a value in the precision of the run.
std::int64_t element_bytes(const TrainConfig& config) { return config.precision == "fp32" ? 4 : 2; }

/// Bytes of a value in the convolutional networks.
std::int64_t convolution_bytes(const TrainConfig& config, c10::Device device) {
  const auto precision = config.precision == "fp32" ? c10::kFloat : c10::kBFloat16;
  return static_cast<std::int64_t>(c10::elementSize(convolution_precision(precision, device)));
}

double output_pixels(const TrainConfig& config) {
  const DataConfig& data = config.data;
  return static_cast<double>(config.micro_batch * data.frames * data.width * data.height);
}

// The equivariance loss runs every block a second time, on a slightly smaller crop.
std::int64_t dit_passes(const TrainConfig& config) {
  return (config.loss.equivariance > 0 ? 2 : 1) + config.needs.velocity_calls;
}

double adapter_bytes(const TrainConfig& config) {
  const auto& adapter = config.adapter_needs.instance;
  if (!adapter) return 0;
  const DataConfig& data = config.data;
  const TokenGrid grid{(data.frames - 1) / 4 + 1, data.height / 16, data.width / 16};
  const auto of_clip = adapter->activation_bytes(grid, config.parts != TrainedParts::decoder);
  return static_cast<double>(config.micro_batch * dit_passes(config) * of_clip);
}

// A block keeps per token 14 float32 vectors of the model's width (the stream, norms, gates) and,
// in the precision of the run, 7 of them and one of the feed-forward's width.
model::TrainingBytes dit_bytes(const model::WanDitConfig& dit, const TrainConfig& config) {
  if (config.parts == TrainedParts::decoder) return {};
  const double e = static_cast<double>(element_bytes(config));
  const double d = static_cast<double>(dit.dim);
  const DataConfig& data = config.data;
  const double tokens = static_cast<double>(config.micro_batch * (data.height / 16) *
                                            (data.width / 16) * ((data.frames - 1) / 4 + 1));
  const double block = tokens * (14 * d * kFp32 + (7 * d + static_cast<double>(dit.ffn_dim)) * e);
  // The time path's weights are widened to float32.
  const double time_path =
      e < kFp32 ? 7 * d * d * kFp32 * static_cast<double>(1 + config.needs.velocity_calls) : 0;
  const double layers = static_cast<double>(dit.layers * dit_passes(config));
  if (config.recompute == Recompute::off) {
    const double kept = layers * block + time_path;
    return {kept, kept + block};
  }
  const double kept = layers * tokens * d * kFp32 + time_path;
  return {kept, kept + 2 * block};
}

bool uses_raft(const TrainConfig& config) {
  return config.loss.warp > 0 && config.loss.flow == FlowKind::raft;
}

/// The activations of LPIPS and DISTS. With checkpointing, only one of them is held at a time.
double perceptual_bytes(const TrainConfig& config, std::int64_t element) {
  const DataConfig& data = config.data;
  const auto [frames, height, width] =
      lpips_extent(config.loss, {data.frames, data.height, data.width});
  const bool in_parts = config.recompute == Recompute::all;
  std::int64_t at_once = config.micro_batch * frames;
  if (in_parts) at_once = std::min<std::int64_t>(at_once, 4);
  const double with_vgg = 510 * kFp32 + 233 * static_cast<double>(element);
  double lpips = config.loss.lpips == losses::LpipsNet::alex ? 300 : with_vgg;
  if (!config.loss.lpips) lpips = 0;
  const double dists = config.loss.dists > 0 ? 720 * kFp32 : 0;
  return static_cast<double>(at_once * height * width) *
         (in_parts ? std::max(lpips, dists) : lpips + dists);
}

/// What the layers of the discriminator make, in three passes.
double discriminator_bytes(const TrainConfig& config) {
  if (config.loss.adversarial == 0) return 0;
  constexpr double passes = 3, values = 2 * (1.0 / 4 + 2.0 / 16 + 4.0 / 64 + 8.0 / 64);
  return passes * values * static_cast<double>(config.loss.discriminator) * kFp32 *
         output_pixels(config);
}

double flow_bytes(const TrainConfig& config) {
  if (!uses_raft(config)) return 0;
  constexpr double levels = 4.0 / 3.0, largest = 1 << 30;
  const double positions = static_cast<double>(config.data.width / 8 * (config.data.height / 8));
  const auto flows = static_cast<double>(2 * (config.data.frames - 1) * config.micro_batch);
  const double volumes = std::min(largest, flows * levels * kFp32 * positions * positions);
  // The maps of all frames, and what is computed of some of them at a time.
  return (32 + 300 / static_cast<double>(config.micro_batch)) * output_pixels(config) + volumes;
}

bool runs_encoder(const model::ModelDescription& about, const TrainConfig& config) {
  return config.needs_encoder() || (about.encodes_lq && !config.replaces_encoder);
}

double encoder_bytes(const model::ModelDescription& about, const TrainConfig& config,
                     std::int64_t element) {
  if (!runs_encoder(about, config)) return 0;
  // Four frames at a time, and the causal state.
  const double frames = std::min(1.0, 8 / static_cast<double>(config.data.frames));
  return frames * output_pixels(config) * static_cast<double>(about.vae.dim) *
         (2 * kFp32 + static_cast<double>(element));
}

/// Decoding without gradients: a validation clip, or a micro-batch for `gain_db`.
double decoding_bytes(const model::ModelDescription& about, const TrainConfig& config,
                      std::int64_t element) {
  const DataConfig& data = config.data;
  const auto of_clip = [&](std::int64_t frames) {
    return about.decoder->gpu_bytes({frames, data.height / 4, data.width / 4}, element,
                                    /*fused=*/false);
  };
  return static_cast<double>(
      std::max(config.is_latent_only() ? config.micro_batch * of_clip(data.frames) : 0,
               data.validation.empty() ? 0 : of_clip(config.validation_frames)));
}

constexpr std::int64_t kVggTrunk = 14714688;
constexpr std::int64_t kAlexTrunk = 2469696;
constexpr std::int64_t kRaft = 5257536;

std::int64_t mask_bytes(const model::ModelDescription& about, const TrainConfig& config) {
  const auto map = std::filesystem::is_regular_file(config.head_map)
                       ? nn::read_head_map(config.head_map, about.dit.layers, about.dit.num_heads)
                       : about.head_map;
  const DataConfig& data = config.data;
  const std::int64_t tokens = (data.height / 16) * (data.width / 16) * ((data.frames - 1) / 4 + 1);
  return map ? nn::mask_cache_bytes(map->layers, tokens) : 0;
}

std::int64_t helper_bytes(const model::ModelDescription& about, const TrainConfig& config,
                          std::int64_t element) {
  std::int64_t bytes = 4 * config.added_parameters() + config.needs.frozen_bytes;
  bytes += 3 * config.adapter_needs.buffer_bytes;  // with the two snapshots of a step
  if (config.loss.lpips) {
    bytes += element * (*config.loss.lpips == losses::LpipsNet::vgg ? kVggTrunk : kAlexTrunk);
  }
  if (config.loss.dists > 0) bytes += 4 * kVggTrunk;
  if (uses_raft(config)) bytes += 4 * kRaft;
  bytes += mask_bytes(about, config);
  if (runs_encoder(about, config)) {
    const auto encoder = about.decoder->make_encoder(about.vae, at::TensorOptions(c10::kMeta));
    bytes += element * element_count(encoder->parameters());
  }
  return bytes;
}

/// A GPU of `bytes` that holds only a CUDA context, in a machine with enough RAM.
TrainingRoom idle_gpu(std::int64_t bytes, int world) {
  constexpr std::int64_t context = 500'000'000;
  return {TrainingRoom::usable_vram(bytes - context, bytes), 0, world, world};
}

}  // namespace

ParameterCounts count_parameters(const model::ModelDescription& about, TrainedParts parts,
                                 const std::optional<LoraOptions>& lora) {
  const std::int64_t inputs = about.projector == model::ProjectorMode::native_2x ? 48 : 768;
  const std::int64_t projector = about.vae.z_dim * (inputs + 1);
  const std::int64_t dit = model::parameter_count(about.dit);
  const std::int64_t decoder =
      element_count(about.decoder->make(at::TensorOptions(c10::kMeta))->parameters());
  ParameterCounts counts;
  (trains_decoder(parts) ? counts.trained : counts.frozen) += decoder;
  if (!lora) {
    (trains_dit(parts) ? counts.trained : counts.frozen) += projector + dit;
    return counts;
  }
  counts.trained += projector;
  counts.frozen += dit;
  for (const auto& [name, shape] : model::dit_shapes(about.dit)) {
    if (!name.ends_with(".weight") || shape.size() != 2) continue;
    if (!is_lora_target(name.substr(0, name.rfind('.')), *lora)) continue;
    counts.factors += lora->rank * (shape[0] + shape[1]);
    counts.largest_adapted = std::max(counts.largest_adapted, shape[0] * shape[1]);
  }
  counts.trained += counts.factors;
  return counts;
}

std::int64_t MemoryPlan::reserved() const {
  // Activations come in many sizes, and their freed blocks are reused imperfectly.
  return peak() + (dit + decoder + losses + work) / 5;
}

std::int64_t optimizer_bytes(std::int64_t trained, const TrainConfig& config, int world) {
  return trained * 4 * (config.optimizer.ema_decay ? 4 : 3) / world;
}

MemoryPlan plan_memory(const model::ModelDescription& about, const TrainConfig& config, int world,
                       c10::Device device) {
  const std::int64_t element = convolution_bytes(config, device);
  const ParameterCounts counts = count_parameters(about, config.parts, config.lora);
  const std::int64_t trained = counts.trained + config.added_parameters();
  MemoryPlan plan;
  plan.weights = (counts.trained - counts.factors + counts.frozen) * element_bytes(config) +
                 4 * counts.factors;
  plan.optimizer = config.offload == Offload::on ? 0 : optimizer_bytes(trained, config, world);
  plan.gradients = trained * 4;
  plan.helpers = helper_bytes(about, config, element);

  model::TrainingBytes dit = dit_bytes(about.dit, config);
  dit.kept += adapter_bytes(config);
  dit.peak += adapter_bytes(config);
  model::TrainingBytes decoder = about.decoder->training_bytes(
      {output_pixels(config), config.data.frames, element, config.recompute == Recompute::all});
  if (config.is_latent_only()) decoder = {};
  // HQ, LQ, the result in both precisions, its gradient, and three pictures of differences.
  const double frames =
      3 * output_pixels(config) * (6 * kFp32 + static_cast<double>(element_bytes(config))) +
      (config.loss.frame_difference > 0 ? 3 * output_pixels(config) * kFp32 : 0) +
      discriminator_bytes(config) + static_cast<double>(config.needs.activation_bytes);
  const double kept = dit.kept + decoder.kept + frames;
  // The optimizer's windows, when the step's other tensors are gone.
  const double gathering =
      kFp32 * (4 + world) * static_cast<double>(std::min(trained, StatePlacement().window));
  const double most = std::max({encoder_bytes(about, config, element), dit.peak + frames,
                                dit.kept + frames + decoder.peak,
                                kept + perceptual_bytes(config, element), kept + flow_bytes(config),
                                gathering, frames + decoding_bytes(about, config, element),
                                frames + static_cast<double>(counts.merge_bytes())});
  plan.dit = static_cast<std::int64_t>(dit.kept);
  plan.decoder = static_cast<std::int64_t>(decoder.kept);
  plan.losses = static_cast<std::int64_t>(frames);
  plan.work = static_cast<std::int64_t>(most - kept);
  return plan;
}

bool shows_cards(const model::ModelDescription& about, const TrainConfig& config,
                 c10::Device device) {
  constexpr std::int64_t gigabyte = 1'000'000'000;
  return !device.is_cpu() || fastest_plan(about, config, idle_gpu(16 * gigabyte, 1)).vram >= gigabyte;
}

std::string describe_cards(const model::ModelDescription& about, TrainConfig config, int world,
                           std::size_t width) {
  const TrainConfig asked = config;
  // The spaces in the header set the columns' min widths.
  std::vector<std::vector<std::string>> rows = {
      {"     VRAM", " recompute", " offload", " plan GB", " weights", "optimizer", "gradients",
       "    aux", "   DiT", " decoder", " other", " host GB"}};
  for (const std::int64_t card : {16, 24, 48, 80, 141}) {
    const TrainingRoom room = idle_gpu(card * 1000000000, world);
    const TrainingPlan chosen = fastest_plan(about, asked, room);
    config.recompute = chosen.recompute;
    config.offload = chosen.offload ? Offload::on : Offload::off;
    const MemoryPlan plan = plan_memory(about, config, world);
    auto& row = rows.emplace_back();
    row = {fmt::format("{:>6} GB", card), std::string(to_string(chosen.recompute)),
           chosen.offload ? "on" : "off"};
    for (const std::int64_t bytes :
         {chosen.vram, plan.weights, plan.optimizer, plan.gradients, plan.helpers, plan.dit,
          plan.decoder, plan.losses + plan.work + chosen.vram - plan.peak(), chosen.host}) {
      row.push_back(fmt::format("{:.1f}", static_cast<double>(bytes) / 1e9));
    }
    if (!chosen.fits(room)) row.emplace_back(" does not fit");
  }
  return format_table(rows, {.width = width, .gap = 1});
}

}  // namespace oasis::train

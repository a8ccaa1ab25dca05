#include "model/oasis/initialise_model.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cmath>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/decoders/rescaler.h"
#include "model/oasis/network.h"
#include "nn/layers.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

/// All three kinds in turn, so that a new model exercises each of them.
nn::HeadMap kind_pattern(const WanDitConfig& dit) {
  constexpr std::array kinds = {"global", "window", "intra"};
  nn::HeadMap map = nn::all_global(dit.layers, dit.num_heads);
  for (std::size_t layer = 0; layer < map.layers.size(); ++layer) {
    for (std::size_t head = 0; head < map.layers[layer].size(); ++head) {
      map.layers[layer][head] = kinds[(layer + head) % kinds.size()];
    }
  }
  map.score = "pattern";
  map.note = "a pattern of all three kinds; not found by routing";
  return map;
}

checkpoint::StateDict state_of(const torch::nn::Module& module) {
  const nn::NamedTensors parameters = frozen_parameters(module);
  return {parameters.begin(), parameters.end()};
}

/// Of random queries and keys, in units of their own deviation.
constexpr double bias = 4;

/// A rotated pair whose product of constants falls with the distance.
struct Pair {
  std::int64_t channel;  ///< its first one, within the head
  double product;        ///< of query and key before the division by sqrt(head_dim)
};

/// The pairs of a head that `give_heads_places` sets.
std::vector<Pair> head_pairs(std::int64_t head, std::int64_t head_dim) {
  const std::int64_t spatial = head_dim / 2 / 3, temporal = head_dim / 2 - 2 * spatial;
  // The drops of the header for heads of 32 channels; logits are divided by sqrt(head_dim).
  const double scale = std::sqrt(static_cast<double>(head_dim) / 32);
  std::vector<Pair> pairs;
  // The two fastest rotations of an axis: the first falls at once but repeats after 2 pi tokens,
  // the second does not.
  const auto add = [&](std::int64_t first, double fast, double slow) {
    pairs.push_back({2 * first, fast * scale});
    pairs.push_back({2 * (first + 1), slow * scale});
  };
  if (head % 2 == 1) add(0, 24, 8);
  if (head % 4 >= 2) {
    add(temporal, 8, 48);
    add(temporal + spatial, 8, 48);
  }
  return pairs;
}

}  // namespace

ModelDescription nano_description() {
  ModelDescription about;
  about.name = "oasis-nano";
  about.licence = "Apache-2.0";
  about.provenance = "initial weights; not trained";
  about.precision = "fp32";
  about.dit = {.dim = 64,
               .layers = 2,
               .num_heads = 2,
               .ffn_dim = 256,
               .freq_dim = 64,
               .text_dim = 8,
               .text_len = 8,
               .in_channels = 16,
               .out_channels = 16,
               .eps = 1e-6};
  about.decoder = decoder_from_text(
      "{kind: light_conditional, widths: [48, 32, 16, 8], negative_slope: 0.1}", about.vae);
  about.prompt = "zeros";
  about.head_map = kind_pattern(about.dit);
  return about;
}

ModelDescription tiny_description() {
  ModelDescription about = nano_description();
  about.name = "oasis-tiny";
  about.dit.dim = 128;
  about.dit.layers = 3;
  about.dit.num_heads = 4;
  about.dit.ffn_dim = 512;
  about.decoder = decoder_from_text(
      "{kind: light_conditional, widths: [64, 64, 48, 48], blocks: [1, 1, 0, 6], head_upscale: 4, "
      "condition_frames: true, neighbours: 2, align: true, negative_slope: 0.1}",
      about.vae);
  about.head_map.reset();
  return about;
}

ModelDescription mini_description() {
  ModelDescription about = nano_description();
  about.name = "oasis-mini";
  about.vae.latents_std = rescaler_latent_std();
  about.vae.latents_mean.assign(about.vae.latents_std.size(), 0);
  about.vae.z_dim = std::ssize(about.vae.latents_std);
  about.dit.dim = 192;
  about.dit.layers = 4;
  about.dit.num_heads = 6;
  about.dit.ffn_dim = 768;
  about.dit.in_channels = about.dit.out_channels = about.vae.z_dim;
  about.decoder = decoder_from_text("{kind: rescaler, width: 32, layers: 3}", about.vae);
  about.head_map.reset();
  about.tile = 64;
  about.chunk = 9;
  return about;
}

ModelDescription wan_1_3b_description() {
  ModelDescription about;
  about.name = "oasis-wan-1.3b";
  about.licence = "Apache-2.0";
  about.provenance = "initial weights; not trained";
  about.dit = wan_1_3b();
  about.vae = WanVaeConfig::wan21();
  about.decoder = decoder_from_text("{kind: wan_vae}", about.vae);
  about.prompt = "zeros";
  return about;
}

const std::vector<std::string>& model_sizes() {
  static const std::vector<std::string> names = {"nano", "tiny", "mini", "wan-1.3b"};
  return names;
}

ModelDescription description_of_size(const std::string& size) {
  if (size == "nano") return nano_description();
  if (size == "tiny") return tiny_description();
  if (size == "mini") return mini_description();
  if (size == "wan-1.3b") return wan_1_3b_description();
  throw Error(ExitCode::usage,
              fmt::format("unknown size '{}': use {}", size, fmt::join(model_sizes(), ", ")));
}

void give_heads_places(WanDit& dit) {
  const at::NoGradGuard no_grad;
  const WanDitConfig& config = dit.config();
  const std::int64_t head_dim = config.dim / config.num_heads;
  if (head_dim < 12) {
    throw Error(ExitCode::usage, fmt::format("heads of {} channels have too few RoPE frequencies "
                                             "for a local initialisation; 12 are needed",
                                             head_dim));
  }
  double constants = 0;  // sum of the squared biases
  for (std::int64_t head = 0; head < config.num_heads; ++head) {
    constants += bias * bias * static_cast<double>(head_pairs(head, head_dim).size());
  }
  // What a bias is after the RMS norm over all heads' channels, whose random part has variance 1.
  const double normed = bias / std::sqrt(1 + constants / static_cast<double>(config.dim));
  auto parameters = dit.named_parameters();
  for (std::int64_t layer = 0; layer < config.layers; ++layer) {
    for (const char* side : {"q", "k"}) {
      const std::string name = fmt::format("blocks.{}.self_attn.", layer);
      at::Tensor biases = parameters[name + side + ".bias"];
      at::Tensor gains = parameters[fmt::format("{}norm_{}.weight", name, side)];
      for (std::int64_t head = 0; head < config.num_heads; ++head) {
        for (const Pair& pair : head_pairs(head, head_dim)) {
          biases[head * head_dim + pair.channel] = bias;
          gains[head * head_dim + pair.channel] = std::sqrt(pair.product) / normed;
        }
      }
    }
  }
}

void initialise_model_folder(const std::filesystem::path& folder, ModelDescription about,
                             std::uint64_t seed, HeadStart heads) {
  const at::NoGradGuard no_grad;
  std::filesystem::create_directories(folder);
  about.trained = false;
  const auto options = at::TensorOptions().dtype(precision_from(about.precision, at::kCPU));
  initialise_projector(folder, about, seed);
  {
    WanDit dit(about.dit, options);
    dit.reset_parameters(seed + 1);
    if (heads == HeadStart::local) give_heads_places(dit);
    checkpoint::write_safetensors(folder / "dit.safetensors", state_of(dit));
  }
  initialise_decoder(folder, about, seed + 2);
  if (about.decoder->is_vae()) {
    const auto encoder = about.decoder->make_encoder(about.vae, options);
    checkpoint::write_safetensors(
        folder / "vae_encoder.safetensors",
        initialised(encoder->parameters(), seed + 3, about.decoder->zero_layer()));
  }
  write_model_description(folder, about);
}

void initialise_projector(const std::filesystem::path& folder, const ModelDescription& about,
                          std::uint64_t seed) {
  Projector projector(about.projector, about.vae.z_dim, at::kFloat);
  projector.reset_parameters(seed);
  checkpoint::write_safetensors(folder / "projector.safetensors", state_of(projector));
}

void initialise_decoder(const std::filesystem::path& folder, const ModelDescription& about,
                        std::uint64_t seed) {
  const at::NoGradGuard no_grad;
  const auto options = at::TensorOptions().dtype(precision_from(about.precision, at::kCPU));
  checkpoint::write_safetensors(
      folder / "decoder.safetensors",
      initialised(about.decoder->make(options)->parameters(), seed, about.decoder->zero_layer()));
}

}  // namespace oasis::model

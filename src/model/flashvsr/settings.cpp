#include "model/flashvsr/settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "config/config_node.h"

namespace oasis::flashvsr {
namespace {

using config::ConfigNode;

/// The pixels along each side of a block of 8 x 8 tokens.
constexpr std::int64_t kBlockPixels = 128;

template <std::size_t size>
void read_sizes(const ConfigNode& node, const char* key, std::array<std::int64_t, size>& sizes) {
  if (!node.has(key)) return;
  const auto values = node.integers(key, size);
  std::copy(values.begin(), values.end(), sizes.begin());
  if (*std::min_element(sizes.begin(), sizes.end()) < 1) node.fail(key, "sizes must be at least 1");
}

LayerReach read_reach(const ConfigNode& node) {
  LayerReach reach;
  reach.local_range = node.integer("local_range", reach.local_range);
  reach.cached_groups = node.integer("cached_groups", reach.cached_groups);
  if (reach.local_range < 1)
    node.fail("local_range", "local_range must be at least 1, because a block attends to itself");
  if (reach.cached_groups < 0) node.fail("cached_groups", "cached_groups cannot be negative");
  return reach;
}

void read_near(const ConfigNode& node, std::vector<LayerReach>& layers) {
  const LayerReach reach = read_reach(node);
  const auto count = static_cast<std::int64_t>(layers.size());
  for (const std::int64_t layer : node.integers("layers")) {
    if (layer < 0 || layer >= count) {
      node.fail("layers",
                fmt::format("layers are numbered from 0 to {}, not {}", count - 1, layer));
    }
    layers[static_cast<std::size_t>(layer)] = reach;
  }
  node.reject_unknown();
}

StreamSettings read_stream(const ConfigNode& node, std::int64_t layers) {
  StreamSettings stream;
  read_sizes(node, "chunk_latents", stream.chunk_latents);
  for (const std::int64_t latents : stream.chunk_latents) {
    if (latents % 2 != 0)
      node.fail("chunk_latents", "a chunk must have an even number of latent frames");
  }
  stream.topk_ratio = node.number("topk_ratio", stream.topk_ratio);
  stream.sparse_ratio = node.number("sparse_ratio", stream.sparse_ratio);
  stream.whole_chunk = node.choice("threshold", {{"group", false}, {"chunk", true}}, false);
  stream.never_empty = node.choice("empty_rows", {{"zero", false}, {"first", true}}, false);
  stream.layers.assign(static_cast<std::size_t>(layers), read_reach(node));
  if (node.has("near")) read_near(node.child("near"), stream.layers);
  node.reject_unknown();
  return stream;
}

ProjectorSettings read_projector(const ConfigNode& node) {
  ProjectorSettings projector;
  if (node.text("mode") != "flashvsr")
    node.fail("mode", "FlashVSR's projector requires mode: flashvsr");
  projector.own_clip = node.choice("past", {{"previous_clip", false}, {"own_clip", true}}, false);
  read_sizes(node, "widths", projector.widths);
  node.reject_unknown();
  return projector;
}

DecoderSettings read_decoder_settings(const ConfigNode& node, model::WanVaeConfig& vae) {
  DecoderSettings decoder;
  if (node.choice("kind", {{"flashvsr_tc", false}, {"wan_vae", true}}, false)) {
    decoder.wan_vae = model::read_decoder(node, vae);
  } else {
    read_sizes(node, "widths", decoder.widths);
    node.reject_unknown();
  }
  return decoder;
}

/// The published models have one reach, or two; the first layer's is then the farther one.
std::string stream_text(const StreamSettings& stream) {
  std::string text =
      fmt::format("stream:\n  chunk_latents: [{}]\n", fmt::join(stream.chunk_latents, ", "));
  text += stream.topk_ratio > 0 ? fmt::format("  topk_ratio: {}\n", stream.topk_ratio)
                                : fmt::format("  sparse_ratio: {}\n", stream.sparse_ratio);
  text += fmt::format("  threshold: {}\n  empty_rows: {}\n", stream.whole_chunk ? "chunk" : "group",
                      stream.never_empty ? "first" : "zero");
  const LayerReach& far = stream.layers.front();
  text +=
      fmt::format("  local_range: {}\n  cached_groups: {}\n", far.local_range, far.cached_groups);
  std::vector<std::size_t> layers;
  LayerReach near;
  for (std::size_t i = 0; i < stream.layers.size(); ++i) {
    if (stream.layers[i] == far) continue;
    layers.push_back(i);
    near = stream.layers[i];
  }
  if (layers.empty()) return text;
  return text + fmt::format("  near: {{layers: [{}], local_range: {}, cached_groups: {}}}\n",
                            fmt::join(layers, ", "), near.local_range, near.cached_groups);
}

}  // namespace

std::int64_t StreamSettings::topk(std::int64_t rows, std::int64_t cols) const {
  // In the order of the published code: truncation shows the last bit.
  double ratio = topk_ratio;
  if (ratio == 0) {
    const auto pixels = rows * kBlockPixels * cols * kBlockPixels;
    ratio = sparse_ratio * 768 * 1280 / static_cast<double>(pixels);
  }
  const auto blocks = rows * cols;
  return static_cast<std::int64_t>(static_cast<double>(blocks * blocks) * ratio) - 1;
}

Settings read_settings(const model::ModelFolder& folder) {
  const ConfigNode& node = *folder.yaml;
  Settings settings;
  static_cast<model::ModelCard&>(settings) = folder.card;
  if (settings.family != "flashvsr") node.fail("family", "this is not a FlashVSR model");
  settings.version = node.text("version", "");
  settings.dit = model::read_dit(node.child("dit"));
  if (node.has("latent")) model::read_latent(node.child("latent"), settings.vae);
  settings.projector = read_projector(node.child("projector"));
  settings.decoder = read_decoder_settings(node.child("decoder"), settings.vae);
  settings.stream = read_stream(node.child("stream"), settings.dit.layers);
  settings.timestep = node.number("timestep", settings.timestep);
  settings.sigma = node.number("sigma", settings.sigma);
  settings.color_fix = frame_ops::color_fix_from(node.text("color_fix", "none"));
  node.reject_unknown();
  return settings;
}

void write_settings(const std::filesystem::path& folder, const Settings& settings) {
  std::string text = settings.version.empty() ? "" : fmt::format("version: {}\n", settings.version);
  text += model::sizes_text(settings.dit, settings.vae);
  text += fmt::format("projector: {{mode: flashvsr, past: {}, widths: [{}]}}\n",
                      settings.projector.own_clip ? "own_clip" : "previous_clip",
                      fmt::join(settings.projector.widths, ", "));
  const DecoderSettings& decoder = settings.decoder;
  text += fmt::format("decoder: {}\n", decoder.wan_vae
                                           ? decoder.wan_vae->text()
                                           : fmt::format("{{kind: flashvsr_tc, widths: [{}]}}",
                                                         fmt::join(decoder.widths, ", ")));
  text += fmt::format("timestep: {}\nsigma: {}\n", settings.timestep, settings.sigma);
  text += stream_text(settings.stream);
  text += fmt::format("color_fix: {}\n", to_string(settings.color_fix));
  model::write_model_card(folder, settings, text);
}

}  // namespace oasis::flashvsr

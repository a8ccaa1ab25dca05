#include "model/realesrgan/architecture.h"

#include <ATen/ops/empty.h>
#include <ATen/ops/zeros.h>
#include <fmt/format.h>

#include <algorithm>

#include "checkpoint/strict_json.h"
#include "checkpoint/torch_pickle.h"
#include "checkpoint/weights_file.h"
#include "model/model_folder.h"
#include "model/realesrgan/names.h"
#include "model/realesrgan/other_files.h"

namespace oasis::realesrgan {
namespace {

using checkpoint::StateDict;

constexpr std::int64_t kMostChannels = 512;
// Five x2 stages give x8 when the input is first pixel-unshuffled by 4.
constexpr std::int64_t kMostDoublings = 5;

/// Returns the size of tensor `name` along `axis`, or 0 if there is no such tensor or axis.
std::int64_t extent_of(const StateDict& weights, const std::string& name, std::int64_t axis) {
  const auto found = weights.find(name);
  return found == weights.end() || found->second.dim() <= axis ? 0 : found->second.size(axis);
}

/// Returns s such that `values` is 3 * s * s (s x s RGB pixels), or 0 if no s up to 16 fits.
std::int64_t side_of_square(std::int64_t values) {
  for (std::int64_t side = 1; side <= 16; ++side) {
    if (3 * side * side == values) return side;
  }
  return 0;
}

void add_shape(nn::NamedTensors& to, const std::string& name, at::IntArrayRef shape) {
  to.emplace_back(name, at::empty(shape, at::TensorOptions().device(at::kMeta)));
}

void add_conv_shapes(nn::NamedTensors& to, const std::string& name, std::int64_t out,
                     std::int64_t in, std::int64_t side = 3) {
  add_shape(to, name + ".weight", {out, in, side, side});
  add_shape(to, name + ".bias", {out});
}

/// Adds the shapes of one reparameterised convolution of SPAN. A file may store its training
/// branches, their fused form `eval_conv`, or both.
void add_branch_shapes(nn::NamedTensors& to, const StateDict& weights, const std::string& name,
                       std::int64_t out, std::int64_t in) {
  const bool branches = weights.contains(name + ".sk.weight");
  if (!branches || weights.contains(name + ".eval_conv.weight")) {
    add_conv_shapes(to, name + ".eval_conv", out, in);
  }
  if (!branches) return;
  const std::int64_t before = extent_of(weights, name + ".conv.0.weight", 0);
  const std::int64_t after = extent_of(weights, name + ".conv.1.weight", 0);
  add_conv_shapes(to, name + ".sk", out, in, 1);
  add_conv_shapes(to, name + ".conv.0", before, in, 1);
  add_conv_shapes(to, name + ".conv.1", after, before);
  add_conv_shapes(to, name + ".conv.2", out, after, 1);
}

nn::NamedTensors span_shapes(const Architecture& span, const StateDict& weights) {
  const std::int64_t channels = span.channels;
  nn::NamedTensors shapes;
  add_branch_shapes(shapes, weights, "conv_1", channels, 3);
  for (int block = 1; block <= kSpanBlocks; ++block) {
    for (int conv = 1; conv <= 3; ++conv) {
      add_branch_shapes(shapes, weights, fmt::format("block_{}.c{}_r", block, conv), channels,
                        channels);
    }
  }
  add_branch_shapes(shapes, weights, "conv_2", channels, channels);
  add_conv_shapes(shapes, "conv_cat", channels, 4 * channels, 1);
  add_conv_shapes(shapes, "upsampler.0", 3 * span.scale * span.scale, channels);
  if (weights.contains("no_norm")) add_shape(shapes, "no_norm", weights.at("no_norm").sizes());
  return shapes;
}

bool is_span(const StateDict& weights) {
  return weights.contains("block_1.c1_r.sk.weight") ||
         weights.contains("block_1.c1_r.eval_conv.weight");
}

/// Guesses the architecture from a few characteristic tensors. In the result, an empty `network`
/// means that it is unknown, and a `scale` of 0 that it does not map RGB to RGB.
Architecture guess_architecture(const StateDict& weights) {
  Architecture found;
  if (weights.contains("body.0.rdb1.conv1.weight")) {
    found.network = "rrdb";
    found.channels = extent_of(weights, "conv_first.weight", 0);
    found.growth = extent_of(weights, "body.0.rdb1.conv1.weight", 0);
    while (weights.contains(fmt::format("body.{}.rdb1.conv1.weight", found.depth))) ++found.depth;
    while (found.doublings < kMostDoublings &&
           weights.contains(fmt::format("conv_up{}.weight", found.doublings + 1))) {
      ++found.doublings;
    }
    found.unshuffle = side_of_square(extent_of(weights, "conv_first.weight", 1));
    const std::int64_t factor = std::int64_t{1} << found.doublings;
    const bool divides = found.unshuffle > 0 && factor % found.unshuffle == 0;
    found.scale = divides ? factor / found.unshuffle : 0;
  } else if (is_span(weights)) {
    found.network = "span";
    found.channels = extent_of(weights, "conv_cat.weight", 0);
    found.scale = side_of_square(extent_of(weights, "upsampler.0.weight", 0));
  } else if (weights.contains("body.0.weight") && weights.contains("body.1.weight")) {
    found.network = "compact";
    found.channels = extent_of(weights, "body.0.weight", 0);
    while (weights.contains(fmt::format("body.{}.weight", 2 * found.depth))) ++found.depth;
    const std::string last = fmt::format("body.{}.weight", 2 * (found.depth - 1));
    found.scale = side_of_square(extent_of(weights, last, 0));
  }
  return found;
}

nn::NamedTensors shapes_of_network(const Architecture& network, const StateDict& weights) {
  if (network.network == "rrdb") return rrdb_shapes(network);
  if (network.network == "span") return span_shapes(network, weights);
  return compact_shapes(network.channels, network.depth, network.scale);
}

/// Throws unless the weights have exactly the tensor names of the guessed architecture. Otherwise
/// they belong to a related one, and the scale and width that were guessed mean nothing.
void require_known_names(Architecture guess, const StateDict& weights, const std::string& what) {
  guess.scale = guess.channels = guess.growth = guess.unshuffle = 1;
  nn::NamedTensors names = shapes_of_network(guess, weights);
  for (auto& [name, shape] : names) {
    if (weights.contains(name)) shape = weights.at(name);
  }
  const char* similar = guess.network == "rrdb"   ? "ESRGAN"
                        : guess.network == "span" ? "SPAN"
                                                  : "Compact";
  checkpoint::require_fit(names, weights,
                          fmt::format("{}: unknown architecture that resembles {}", what, similar));
}

}  // namespace

StateDict read_network(const std::filesystem::path& file) {
  StateDict weights = to_realesrgan_names(generator_of(checkpoint::load_weights(file)));
  if (is_span(weights) && !checkpoint::is_safetensors(file)) {
    // Only the presence of `no_norm` matters. If its value is not a tensor, the .pth reader has
    // skipped it, so add a placeholder.
    for (const std::string& name : checkpoint::read_pth_weights(file).skipped) {
      if (name.ends_with("no_norm")) weights["no_norm"] = at::zeros({1});
    }
  }
  return weights;
}

Architecture detect_architecture(const StateDict& weights, const std::string& what) {
  Architecture found = guess_architecture(weights);
  if (found.network.empty()) {
    const std::string other = describe_other_network(weights);
    throw checkpoint::unreadable(what, "{}", other.empty() ? "unknown architecture" : other);
  }
  require_known_names(found, weights, what);
  if (found.scale == 0) throw checkpoint::unreadable(what, "not a network from RGB to RGB");
  if (!model::is_scale(found.scale)) {
    throw checkpoint::unreadable(what, "a x{} network", found.scale);
  }
  if (found.channels < 1 || std::max(found.channels, found.growth) > kMostChannels) {
    throw checkpoint::unreadable(what, "its layers should have 1 to {} channels", kMostChannels);
  }
  checkpoint::require_fit(shapes_of_network(found, weights), weights, what);
  for (const auto& [name, tensor] : weights) {
    if (name != "no_norm" && (tensor.numel() == 0 || !tensor.is_floating_point())) {
      throw checkpoint::unreadable(what, "{} holds no floating-point values", name);
    }
  }
  return found;
}

nn::NamedTensors rrdb_shapes(const Architecture& architecture) {
  const std::int64_t channels = architecture.channels, growth = architecture.growth;
  nn::NamedTensors shapes;
  add_conv_shapes(shapes, "conv_first", channels,
                  3 * architecture.unshuffle * architecture.unshuffle);
  for (std::int64_t block = 0; block < architecture.depth; ++block) {
    for (int dense = 1; dense <= 3; ++dense) {
      for (int conv = 1; conv <= kDenseConvs; ++conv) {
        add_conv_shapes(shapes, fmt::format("body.{}.rdb{}.conv{}", block, dense, conv),
                        conv < kDenseConvs ? growth : channels, channels + (conv - 1) * growth);
      }
    }
  }
  add_conv_shapes(shapes, "conv_body", channels, channels);
  for (std::int64_t stage = 1; stage <= architecture.doublings; ++stage) {
    add_conv_shapes(shapes, fmt::format("conv_up{}", stage), channels, channels);
  }
  add_conv_shapes(shapes, "conv_hr", channels, channels);
  add_conv_shapes(shapes, "conv_last", 3, channels);
  return shapes;
}

nn::NamedTensors compact_shapes(std::int64_t channels, std::int64_t convolutions,
                                std::int64_t scale) {
  nn::NamedTensors shapes;
  for (std::int64_t i = 0; i < convolutions; ++i) {
    const bool last = i + 1 == convolutions;
    add_conv_shapes(shapes, fmt::format("body.{}", 2 * i), last ? 3 * scale * scale : channels,
                    i == 0 ? 3 : channels);
    if (!last) add_shape(shapes, fmt::format("body.{}.weight", 2 * i + 1), {channels});
  }
  return shapes;
}

}  // namespace oasis::realesrgan

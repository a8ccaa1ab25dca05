#include "trainable/trainable_compact.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/family.h"
#include "model/model_files.h"
#include "model/parameters.h"
#include "model/realesrgan/frame_network.h"
#include "oasis/core/error.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using realesrgan::compact_shapes;

constexpr const char* kNetworkPart = "network.";

checkpoint::StateDict new_weights(const NetworkConfig& network, std::int64_t scale,
                                  std::uint64_t seed) {
  nn::NamedTensors parameters;
  for (const auto& [name, shape] : compact_shapes(network.channels, network.layers + 2, scale)) {
    parameters.emplace_back(name, at::empty(shape.sizes(), at::kFloat));
  }
  const std::string last = fmt::format("body.{}.", 2 * (network.layers + 1));
  checkpoint::StateDict weights = model::initialised(parameters, seed, last);
  for (auto& [name, tensor] : weights) {
    if (tensor.dim() == 1 && name.ends_with("weight")) tensor.fill_(0.25);  // PReLU's default slope
  }
  return weights;
}

}  // namespace

TrainableCompact::TrainableCompact(const fs::path& start, const NetworkConfig& network,
                                   std::uint64_t seed, c10::Device device,
                                   c10::ScalarType precision, std::int64_t scale) {
  if (!start.empty()) {
    load(model::model_at(start), device, precision);
    return;
  }
  card_.name = fmt::format("compact-{}x{}", network.channels, network.layers);
  card_.family = "realesrgan";
  card_.network = "compact";
  card_.scale = scale;
  add_layers(new_weights(network, scale, seed), device, precision);
}

TrainableCompact::TrainableCompact(const model::ModelFolder& start, c10::Device device,
                                   c10::ScalarType precision) {
  load(start, device, precision);
}

void TrainableCompact::load(const model::ModelFolder& start, c10::Device device,
                            c10::ScalarType precision) {
  card_ = start.card;
  if (card_.network != "compact") {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: 'compact' is the only per-frame network that can be trained, and "
                    "this is {}",
                    start.path.string(),
                    card_.network.empty() ? "of the family " + card_.family : card_.network));
  }
  realesrgan::load_frame_network(start, {});  // only to throw if the weights are invalid
  add_layers(fs::is_regular_file(start.path) ? realesrgan::read_network(start.path)
                                             : read_weights(start, "network.safetensors"),
             device, precision);
}

void TrainableCompact::add_layers(const checkpoint::StateDict& weights, c10::Device device,
                                  c10::ScalarType precision) {
  const c10::ScalarType dtype = convolution_precision(precision, device);
  const auto add = [&](const std::string& name) {
    const auto found = weights.find(name);
    if (found == weights.end()) return at::Tensor();
    // Copy the tensor, because it points into a memory-mapped file.
    const at::Tensor parameter = found->second.to(device, dtype, false, /*copy=*/true);
    unrounded_.emplace(kNetworkPart + name, found->second.clone());
    trained_.emplace_back(kNetworkPart + name, parameter.set_requires_grad(true));
    return parameter;
  };
  for (std::size_t i = 0; weights.contains(fmt::format("body.{}.weight", i)); i += 2) {
    const std::string name = fmt::format("body.{}.", i);
    Layer& layer = layers_.emplace_back();
    layer.weight = add(name + "weight");
    layer.bias = add(name + "bias");
    layer.slope = add(fmt::format("body.{}.weight", i + 1));
  }
}

TrainableModel::Output TrainableCompact::forward(const at::Tensor& lq, const at::Tensor&) {
  const at::Tensor frames = lq.transpose(1, 2).flatten(0, 1);  // [B * F, 3, h, w]
  at::Tensor x = (0.5 * frames + 0.5).to(layers_.front().weight.scalar_type());
  for (const Layer& layer : layers_) {
    x = at::conv2d(x, layer.weight, layer.bias, 1, 1);
    if (layer.slope.defined()) x = at::prelu(x, layer.slope);
  }
  // For scale s, channel s * s * c + n is colour c of pixel n in the s x s output block.
  x = 2 * x.unflatten(1, {3, card_.scale * card_.scale}) + frames.unsqueeze(2);
  const at::Tensor video = at::pixel_shuffle(x.flatten(1, 2), card_.scale);
  return {{}, video.unflatten(0, {lq.size(0), lq.size(2)}).transpose(1, 2)};
}

void TrainableCompact::save(const fs::path& folder, const checkpoint::StateDict& master,
                            const checkpoint::StateDict& ema, const std::string& provenance) const {
  fs::create_directories(folder);
  checkpoint::write_safetensors(folder / "network.safetensors",
                                checkpoint::below_prefix(ema.empty() ? master : ema, kNetworkPart),
                                {{"format", "pt"}});
  model::write_model_card(folder, trained_card(provenance));
}

std::unique_ptr<model::ClipModel> TrainableCompact::for_inference(
    const checkpoint::StateDict& weights, const model::LoadOptions& options) const {
  return realesrgan::make_frame_network(card_, checkpoint::below_prefix(weights, kNetworkPart),
                                        options);
}

model::ModelCard TrainableCompact::trained_card(const std::string& provenance) const {
  model::ModelCard card = card_;
  card.files.clear();
  card.trained = true;
  card.precision = "fp32";
  card.provenance = provenance;
  card.origin = {};
  return card;
}

}  // namespace oasis::train

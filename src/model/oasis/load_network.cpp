// Builds a `Network` and its parts from the files of a model.
#include <ATen/ATen.h>
#include <fmt/format.h>

#include <utility>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/network.h"
#include "model/oasis/network_loads.h"
#include "model/parameters.h"
#include "model/user_code.h"
#include "model/wan/large_dit.h"
#include "model/weights_room.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

void load_part(const nn::NamedTensors& targets, const ModelFolder& model, const std::string& part,
               WeightsChoice choice) {
  load_weights_into(targets, model, weights_name(model, part, choice == WeightsChoice::raw));
}

at::TensorOptions weights_options(const LoadOptions& options) {
  return at::TensorOptions().dtype(options.precision).device(options.device);
}

std::shared_ptr<WanDit> load_dit(const ModelFolder& model, const WanDitConfig& config,
                                 const LoadOptions& options, WeightsChoice choice,
                                 bool only_folded) {
  // A checkpoint has no file of the DiT: its weights are assembled, and its LoRA is merged.
  if (only_folded && !model.checkpoint) {
    const std::string name = weights_name(model, "dit", choice == WeightsChoice::raw);
    if (leaves_dit_in_file(config, model.path / name, options)) {
      return open_large_dit(config, verified_file(model, name), options);
    }
  }
  require_room_for_dit(parameter_count(config), options);
  auto dit = std::make_shared<WanDit>(config, weights_options(options));
  load_part(frozen_parameters(*dit), model, "dit", choice);
  return dit;
}

at::TensorOptions convolution_options(const LoadOptions& options) {
  return weights_options(options).dtype(convolution_precision(options.precision, options.device));
}

at::Tensor load_prompt(const ModelFolder& model, const ModelDescription& about,
                       const at::TensorOptions& options) {
  if (about.prompt == "zeros") return at::zeros({0, about.dit.text_dim}, options);
  const auto path = model.path / "empty_prompt.safetensors";
  const auto tensors = read_weights(model, path.filename());
  const auto found = tensors.find("context");
  if (found == tensors.end() || found->second.dim() != 2 ||
      found->second.size(1) != about.dit.text_dim) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: expected a tensor 'context' [n, {}]",
                                                        path.string(), about.dit.text_dim));
  }
  checkpoint::require_finite("context", found->second, path.string());
  return found->second.to(options);
}

std::shared_ptr<Adapter> load_adapter(const ModelFolder& model, ModelDescription about,
                                      c10::Device device, WeightsChoice choice) {
  if (about.adapter.empty()) return nullptr;
  const auto of_checkpoint = adapter_document(std::exchange(about.adapter, {}), model.path);
  auto adapter = make_adapter(model.yaml ? *model.yaml : of_checkpoint, about, device);
  const std::string file = weights_name(model, "adapter", choice == WeightsChoice::raw);
  load_adapter_state(*adapter, read_weights(model, file), model.path / file);
  frozen_parameters(*adapter);
  return adapter;
}

}  // namespace

Network::Network(std::unique_ptr<ModelDescription> description)
    : about(*description), description_(std::move(description)) {}

Network::Network(Network&& other) noexcept = default;
Network::~Network() = default;

Network Network::load(const std::filesystem::path& folder, const LoadOptions& options) {
  return load_for_use(folder, options);
}

Network Network::uninitialised(const ModelDescription& description, const LoadOptions& options) {
  Network network(std::make_unique<ModelDescription>(description));
  network.projector = std::make_shared<Projector>(description.projector, description.vae.z_dim,
                                                  at::device(options.device).dtype(at::kFloat));
  network.dit = std::make_shared<WanDit>(description.dit, weights_options(options));
  network.decoder = description.decoder->make(convolution_options(options));
  return network;
}

Network load_for_use(const ModelFolder& model, const LoadOptions& options) {
  if (!options.allow_edited_adapter) refuse_edited_adapter(model, options.device);
  Network network = Network::load(model, options, WeightsChoice::averaged);
  const auto& map = network.about.head_map;
  if (map) network.dit->set_head_patterns(map->layers, network.about.window);
  return network;
}

Network Network::load(const ModelFolder& model, const LoadOptions& options, WeightsChoice choice,
                      bool with_decoder, bool only_folded) {
  const at::NoGradGuard no_grad;
  Network network(std::make_unique<ModelDescription>(read_model_description(model)));
  const ModelDescription& about = network.about;
  check_files(model);
  // An unregistered adapter is reported before the large files are read.
  const auto added = load_adapter(model, about, options.device, choice);
  network.dit = load_dit(model, about.dit, options, choice, only_folded);
  const auto wide = at::TensorOptions()
                        .dtype(options.precision == at::kDouble ? at::kDouble : at::kFloat)
                        .device(options.device);
  network.projector = std::make_shared<Projector>(about.projector, about.vae.z_dim, wide);
  load_part(frozen_parameters(*network.projector), model, "projector", choice);
  if (added) network.set_adapter(added);
  if (with_decoder) network.decoder = load_decoder(model, about, options, choice);
  network.prompt = load_prompt(model, about, wide);
  if (about.encodes_lq) network.encoder = load_encoder(model, about, options);
  if (NetworkLoads* observer = NetworkLoads::current()) {
    network.streams_ = observer->for_inference;
    Network outline(std::make_unique<ModelDescription>(about));
    outline.encoder = network.encoder;
    outline.adapter = added;
    observer->loads.push_back({model, options, std::move(outline)});
  }
  return network;
}

std::unique_ptr<Encoder> load_encoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options) {
  const auto path = model.path / "vae_encoder.safetensors";
  if (!has_file(model, path.filename())) {
    throw Error(ExitCode::usage, fmt::format("{}: the Wan encoder is required but missing: convert "
                                             "the model with oasis-convert wan --vae",
                                             path.string()));
  }
  auto encoder = about.decoder->make_encoder(about.vae, convolution_options(options));
  load_weights_into(encoder->parameters(), model, path.filename());
  return encoder;
}

std::unique_ptr<Decoder> load_decoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options, WeightsChoice choice) {
  auto decoder = about.decoder->make(convolution_options(options));
  load_part(decoder->parameters(), model, "decoder", choice);
  return decoder;
}

}  // namespace oasis::model

#include "model/oasis/network.h"

#include <ATen/ATen.h>
#include <ATen/record_function.h>
#include <fmt/format.h>

#include "checkpoint/safetensors.h"
#include "model/bicubic_x4.h"
#include "model/model_files.h"
#include "model/parameters.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

thread_local InferenceLoads* inference_loads = nullptr;

void load_part(const nn::NamedTensors& targets, const ModelFolder& model, const std::string& part,
               WeightsChoice choice) {
  load_weights_into(targets, model, weights_name(model, part, choice == WeightsChoice::raw));
}

at::TensorOptions weights_options(const LoadOptions& options) {
  return at::TensorOptions().dtype(options.precision).device(options.device);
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

}  // namespace

InferenceLoads::InferenceLoads() { inference_loads = this; }
InferenceLoads::~InferenceLoads() { inference_loads = nullptr; }

Network::Network(std::unique_ptr<ModelDescription> description)
    : about(*description), description_(std::move(description)) {}

Network::Network(Network&& other) noexcept = default;
Network::~Network() = default;

Network Network::load(const std::filesystem::path& folder, const LoadOptions& options) {
  return load_for_use(folder, options);
}

Network load_for_use(const ModelFolder& model, const LoadOptions& options) {
  Network network = Network::load(model, options, WeightsChoice::averaged);
  const auto& map = network.about.head_map;
  if (map) network.dit->set_head_patterns(map->layers, network.about.window);
  return network;
}

Network Network::load(const ModelFolder& model, const LoadOptions& options, WeightsChoice choice,
                      bool with_decoder) {
  const at::NoGradGuard no_grad;
  Network network(std::make_unique<ModelDescription>(read_model_description(model)));
  const ModelDescription& about = network.about;
  check_files(model);
  const auto wide = at::TensorOptions()
                        .dtype(options.precision == at::kDouble ? at::kDouble : at::kFloat)
                        .device(options.device);
  network.projector = std::make_shared<Projector>(about.projector, about.vae.z_dim, wide);
  load_part(frozen_parameters(*network.projector), model, "projector", choice);
  network.dit = std::make_shared<WanDit>(about.dit, weights_options(options));
  load_part(frozen_parameters(*network.dit), model, "dit", choice);
  if (with_decoder) network.decoder = load_decoder(model, about, options, choice);
  network.prompt = load_prompt(model, about, wide);
  if (about.encodes_lq) network.encoder = load_encoder(model, about, options);
  if (inference_loads != nullptr) {
    network.streams_ = true;
    Network outline(std::make_unique<ModelDescription>(about));
    outline.encoder = network.encoder;
    inference_loads->outlines.emplace_back(std::move(outline), options);
  }
  return network;
}

at::Tensor Network::project(const at::Tensor& lq) const {
  if (!about.encodes_lq) return projector->forward(lq);
  return encoder->encode_streamed(upscale_for_encoder(lq, about));
}

at::Tensor Network::restore(const at::Tensor& z_l) const {
  RECORD_USER_SCOPE("oasis::restore");
  const at::Tensor velocity =
      folded_ ? dit->forward_folded(z_l) : dit->forward(z_l, about.timestep, prompt);
  return z_l - about.sigma * velocity;
}

void Network::fold_conditioning() {
  dit->fold_conditioning(about.timestep, prompt);
  folded_ = true;
}

at::Tensor Network::decode(const at::Tensor& z_h, const at::Tensor& lq) const {
  const at::Tensor frames = lq.to(z_h.device());
  return streams_ && !at::GradMode::is_enabled() ? decoder->decode_streamed(z_h, frames)
                                                 : decoder->decode(z_h, frames, {});
}

at::Tensor Network::forward(const at::Tensor& lq) const {
  const at::Tensor frames = lq.to(prompt.options());
  return decode(restore(project(frames)), frames);
}

nn::NamedTensors Network::parameters() const {
  nn::NamedTensors all;
  for (const auto& item : projector->named_parameters())
    all.emplace_back("projector." + item.key(), item.value());
  for (const auto& item : dit->named_parameters())
    all.emplace_back("dit." + item.key(), item.value());
  for (const auto& [name, tensor] : decoder->parameters())
    all.emplace_back("decoder." + name, tensor);
  return all;
}

std::unique_ptr<Encoder> load_encoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options) {
  const auto path = model.path / "vae_encoder.safetensors";
  if (!has_file(model, path.filename())) {
    throw Error(ExitCode::usage, fmt::format("{}: the Wan encoder is required but missing: convert "
                                             "the model with oasis-convert wan --vae",
                                             path.string()));
  }
  auto encoder = about.decoder->make_encoder(about.vae, weights_options(options));
  load_weights_into(encoder->parameters(), model, path.filename());
  return encoder;
}

at::Tensor upscale_for_encoder(const at::Tensor& lq, const ModelDescription& about) {
  if (about.lq_filter == LqFilter::bicubic) return bicubic_x4(lq);
  return at::upsample_bilinear2d(lq.flatten(0, 1), {kScale * lq.size(3), kScale * lq.size(4)},
                                 /*align_corners=*/false)
      .unflatten(0, {lq.size(0), lq.size(1)});
}

std::unique_ptr<Decoder> load_decoder(const ModelFolder& model, const ModelDescription& about,
                                      const LoadOptions& options, WeightsChoice choice) {
  auto decoder = about.decoder->make(weights_options(options));
  load_part(decoder->parameters(), model, "decoder", choice);
  return decoder;
}

}  // namespace oasis::model

#include "trainable/trainable_oasis.h"

#include <ATen/ATen.h>
#include <c10/util/ScopeExit.h>
#include <fmt/format.h>
#include <torch/utils.h>

#include <algorithm>

#include "checkpoint/safetensors.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "oasis/core/error.h"
#include "oasis/nn/head_map.h"
#include "trainable/lora_record.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using Named = nn::NamedTensors;

void append(Named& to, const std::string& prefix, const Named& from, bool learns) {
  for (const auto& [name, tensor] : from) {
    tensor.set_requires_grad(learns);
    to.emplace_back(prefix + name, tensor);
  }
}

void require_fit(const model::DecoderConfig& decoder, TrainedParts parts, const fs::path& folder) {
  if (!decoder.uses_latent() && parts != TrainedParts::decoder) {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: a {} decoder does not use the transformer; train.parts must be decoder",
                    folder.string(), decoder.kind()));
  }
  if (!decoder.is_vae() || decoder.is_pretrainable() || !trains_decoder(parts)) return;
  throw Error(
      ExitCode::usage,
      fmt::format("{}: the VAE decoder stays frozen; train.parts must be dit", folder.string()));
}

/// Wraps `tensors` so that each one is copied to the CPU and cast to `dtype` only when it is read.
checkpoint::LazyWeights on_cpu(const checkpoint::StateDict& tensors, at::ScalarType dtype) {
  checkpoint::StateDict layout;
  for (const auto& [name, tensor] : tensors) {
    layout[name] = at::empty(tensor.sizes(), at::TensorOptions(at::kMeta).dtype(dtype));
  }
  return {layout, [=](const std::string& name) { return tensors.at(name).to(at::kCPU, dtype); }};
}

/// Loads the network. It first checks that the model's decoder allows training `parts`, so that a
/// wrong setting fails before gigabytes of weights are read.
model::Network load_network(const model::ModelFolder& folder, TrainedParts parts,
                            const model::LoadOptions& options, bool ema) {
  require_fit(*model::read_model_description(folder).decoder, parts, folder.path);
  return model::Network::load(folder, options,
                              ema ? model::WeightsChoice::averaged : model::WeightsChoice::raw);
}

}  // namespace

TrainableOasis::TrainableOasis(const model::ModelFolder& folder, TrainedParts parts,
                               bool with_encoder, c10::Device device, c10::ScalarType precision,
                               const ModelRecipe& settings)
    : folder_(folder),
      network_(load_network(folder, parts, {device, precision}, settings.loads_ema)),
      latent_learns_(parts != TrainedParts::decoder) {
  apply_network_settings(settings, network_.about);
  if (!with_encoder && !about().encodes_lq) {
    network_.encoder.reset();
  } else if (!has_encoder()) {
    network_.encoder = model::load_encoder(folder, about(), {device, precision});
  }
  const bool dit_learns = trains_dit(parts), decoder_learns = trains_decoder(parts);
  dit_metadata_ = result_dit_metadata(folder, dit_learns);
  Named& like_dit = dit_learns ? trained_ : frozen_;
  append(like_dit, "projector.", model::frozen_parameters(*network_.projector), dit_learns);
  append(like_dit, "dit.", model::frozen_parameters(*network_.dit), dit_learns);
  append(decoder_learns ? trained_ : frozen_, "decoder.", network_.decoder->parameters(),
         decoder_learns);
  if (about().encodes_lq) freeze("projector");
  if (!about().adapter.empty()) add_adapter(settings.seed, device);
}

// Builds a new adapter (a user-defined module), and copies in the start model's adapter weights, if
// any. The loaded adapter is not reused, because only a new one shows which parameters its
// constructor freezes.
void TrainableOasis::add_adapter(std::uint64_t seed, c10::Device device) {
  at::manual_seed(seed);
  const auto adapter = make_adapter(model::adapter_document({}), network_.about, device);
  if (network_.adapter)
    load_adapter_state(*adapter, adapter_state(*network_.adapter), folder_.path);
  network_.set_adapter(adapter);
  buffers_ = adapter->named_buffers().pairs();
  for (const auto& item : adapter->named_parameters()) {
    const bool learns = latent_learns_ && item.value().requires_grad();
    append(learns ? trained_ : frozen_, "adapter.", {item.pair()}, learns);
    // Save a frozen adapter parameter in checkpoints as a buffer. Unlike other frozen weights, it
    // may not exist in the start model.
    if (!learns) buffers_.push_back(item.pair());
  }
}

void TrainableOasis::set_training_mode(bool training) {
  if (lora_) network_.dit->train(training);
  if (network_.adapter) network_.adapter->train(training && latent_learns_);
}

void TrainableOasis::save_adapter(const fs::path& file, const checkpoint::StateDict& trained,
                                  const std::string& kind) const {
  checkpoint::StateDict state = checkpoint::below_prefix(trained, "adapter.");
  state.merge(adapter_state(*network_.adapter));
  const std::string summary = adapter_summaries_.contains(kind) ? adapter_summaries_.at(kind) : "";
  checkpoint::write_safetensors(file, state, model::adapter_metadata(summary));
}

void TrainableOasis::freeze(const std::string& part) {
  const auto is_of_part = [&](const auto& item) { return item.first.starts_with(part + "."); };
  for (const auto& item : trained_) {
    if (!is_of_part(item)) continue;
    item.second.set_requires_grad(false);
    frozen_.push_back(item);
  }
  std::erase_if(trained_, is_of_part);
}

void TrainableOasis::use_head_map(const std::string& name) {
  model::ModelDescription& about = network_.about;
  set_head_map(about, name, folder_.path);
  network_.dit->set_head_patterns(
      about.head_map.value_or(nn::all_global(about.dit.layers, about.dit.num_heads)).layers,
      about.window);
}

TrainableModel::Output TrainableOasis::forward(const at::Tensor& lq, const at::Tensor& condition) {
  return predict_for_loss(lq, {}, condition, /*with_latent=*/false).output;
}

TrainableModel::Prediction TrainableOasis::predict_for_loss(const at::Tensor& lq,
                                                            const at::Tensor& hq,
                                                            const at::Tensor& condition,
                                                            bool with_latent) {
  const at::Tensor target = with_latent ? target_latent(hq) : at::Tensor();
  const at::Tensor z_h = restore(lq);
  return {{z_h, decode(z_h, lq, condition)}, target};
}

at::Tensor TrainableOasis::target_latent(const at::Tensor& hq) const {
  const torch::NoGradGuard no_grad;
  return projected_target_ ? network_.projector->project_full_size(hq) : encode(hq);
}

at::Tensor TrainableOasis::restore_with(const std::shared_ptr<model::Adapter>& other,
                                        const at::Tensor& lq) {
  const auto guard =
      c10::make_scope_exit([this, own = network_.adapter] { network_.set_adapter(own); });
  network_.set_adapter(other);
  return restore(lq);
}

void TrainableOasis::set_recompute(bool dit, bool decoder) {
  network_.dit->set_recompute(dit);
  network_.decoder->set_recompute(decoder);
}

void TrainableOasis::apply_memory_savings(const MemorySavings& savings) {
  set_recompute(savings.checkpoint_dit, savings.checkpoint_decoder);
}

at::Tensor TrainableOasis::decode(const at::Tensor& z_h, const at::Tensor& lq,
                                  const at::Tensor& condition) const {
  // Without gradients, as in validation, decode in chunks to limit peak memory.
  if (!at::GradMode::is_enabled() && !condition.defined()) {
    return network_.decoder->decode_streamed(z_h, lq);
  }
  return network_.decoder->decode(z_h, lq, condition);
}

void TrainableOasis::add_lora(const LoraOptions& options, std::uint64_t seed) {
  lora_ = std::make_unique<Lora>(*network_.dit, options, seed);
  for (const auto& module : network_.dit->modules()) {
    if (auto* linear = module->as<nn::LinearImpl>()) {
      linear->merged_dtype = precision_from(about().precision, at::kCPU);
    }
  }
  freeze("dit");
  dit_metadata_ = result_dit_metadata(folder_, /*dit_learns=*/false);
  const auto precision = network_.dit->parameters().front().scalar_type();
  lora_record_ = record_of_start(folder_, precision == at::kBFloat16);
  for (const auto& [name, tensor] : lora_->factors()) trained_.emplace_back("lora." + name, tensor);
}

at::Tensor TrainableOasis::encode(const at::Tensor& hq) const {
  return network_.encoder->encode_streamed(hq);
}

checkpoint::StateDict TrainableOasis::as_stored(const Named& parameters) const {
  checkpoint::StateDict values;
  for (const std::string part : {"dit", "decoder"}) {
    checkpoint::StateDict file;
    for (const auto& [name, tensor] : parameters) {
      if (!name.starts_with(part + ".") || tensor.scalar_type() != at::kBFloat16) continue;
      if (file.empty()) file = read_weights(folder_, part + ".safetensors");
      const auto stored = file.find(name.substr(part.size() + 1));
      if (stored == file.end() || stored->second.scalar_type() == at::kBFloat16) continue;
      values.emplace(name, stored->second);
    }
  }
  return values;
}

void TrainableOasis::round_as_stored(bool on) {
  const torch::NoGradGuard no_grad;
  const auto stored = precision_from(about().precision, at::kCPU);
  for (const auto& [name, tensor] : trained_) {
    const bool is_rounded = name.starts_with("dit.") || name.starts_with("decoder.");
    if (on && is_rounded) tensor.copy_(tensor.to(stored));
  }
  // Also round a frozen decoder, which may be fp32 in a model that is saved as bf16.
  // `exact_frozen_` keeps its original values for the next call to restore.
  for (const auto& [name, tensor] : frozen_) {
    if (const auto exact = exact_frozen_.extract(name)) tensor.copy_(exact.mapped());
    if (!on || !name.starts_with("decoder.") || tensor.scalar_type() == stored) continue;
    exact_frozen_[name] = tensor.to(at::kCPU, tensor.scalar_type(), false, /*copy=*/true);
    tensor.copy_(tensor.to(stored));
  }
}

void TrainableOasis::save(const fs::path& folder, const checkpoint::StateDict& master,
                          const checkpoint::StateDict& ema, const std::string& provenance) const {
  fs::create_directories(folder);
  const auto precision = precision_from(about().precision, c10::Device(c10::kCPU));
  checkpoint::StateDict unchanged = as_stored(frozen_);
  // With a LoRA, drop the DiT's unrounded weights: the LoRA must be merged into the bf16-rounded
  // weights that it was trained against.
  if (lora_) {
    std::erase_if(unchanged, [](const auto& item) { return item.first.starts_with("dit."); });
  }
  const auto part = [&](const std::string& name, const checkpoint::StateDict& trained) {
    const auto dtype = name == "projector" ? at::kFloat : precision;
    checkpoint::StateDict tensors;
    for (const Named* group : {&trained_, &frozen_}) {
      for (const auto& [key, tensor] : *group) {
        if (!key.starts_with(name + ".")) continue;
        const checkpoint::StateDict& exact = group == &trained_ ? trained : unchanged;
        const auto value = exact.find(key);
        const at::Tensor source = value != exact.end() ? value->second : tensor;
        tensors.emplace(key.substr(name.size() + 1), source.detach());
      }
    }
    return on_cpu(tensors, dtype);
  };
  // Returns the metadata for a part's weight file. A projector's `origin` entry tells later runs
  // that it needs no initial fit; a frozen projector keeps its old metadata.
  const auto metadata_of = [&](const std::string& name) -> checkpoint::SafetensorsMetadata {
    if (name == "dit") return dit_metadata_;
    if (name != "projector") return {{"format", "pt"}};
    if (!trained_.front().first.starts_with("projector.")) {
      return read_metadata(folder_, "projector.safetensors");
    }
    return {{"format", "pt"}, {"origin", "trained"}};
  };
  for (const char* name : {"projector", "dit", "decoder"}) {
    if (lora_ && std::string(name) == "dit") continue;
    checkpoint::SafetensorsMetadata metadata = metadata_of(name);
    checkpoint::write_lazy_weights(folder / fmt::format("{}.safetensors", name), part(name, master),
                                   metadata);
    metadata.erase("origin");
    const auto learned = checkpoint::below_prefix(ema, std::string(name) + ".");
    if (learned.empty()) continue;
    checkpoint::write_lazy_weights(folder / fmt::format("{}_ema.safetensors", name),
                                   part(name, ema), metadata);
  }
  if (network_.adapter) save_adapter(model::raw_weights_file(folder, "adapter"), master, "master");
  if (!checkpoint::below_prefix(ema, "adapter.").empty()) {
    save_adapter(model::averaged_weights_file(folder, "adapter"), ema, "ema");
  }
  if (lora_) {
    const auto record_of = [&](bool raw) {
      model::ModelFolder written = model::ModelFolder::without_files("oasis");
      written.path = folder;
      checkpoint::SafetensorsMetadata record = lora_record_;
      record_result(record, written, about(), raw);
      return record;
    };
    const auto base = about().files.find("dit.safetensors");
    lora_->save(folder, part("dit", {}), checkpoint::below_prefix(master, "lora."),
                checkpoint::below_prefix(ema, "lora."),
                base == about().files.end() ? "" : base->second, dit_metadata_, record_of);
  }
  model::copy_fixed_weights(folder_, folder);
  model::ModelDescription about = network_.about;
  // Mark the model as trained, unless this run trained only a decoder that still depends on an
  // untrained DiT.
  about.trained = about.trained || latent_learns_ || !about.decoder->uses_latent();
  about.provenance = provenance;
  about.origin = {};
  model::write_model_description(folder, about);
}

}  // namespace oasis::train

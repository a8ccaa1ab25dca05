#include "convert/model_folders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <utility>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "config/words.h"
#include "convert/shared_lora.h"
#include "core/files/staged_folder.h"
#include "core/precision.h"
#include "model/flashvsr/initialise.h"
#include "model/flashvsr/versions.h"
#include "model/model_files.h"
#include "model/model_folder.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "model/oasis/average_weights.h"
#include "model/oasis/model_description.h"
#include "model/oasis/oasis_model.h"
#include "model/stated_settings.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "trainable/merged_adapters.h"

namespace oasis::convert {
namespace {

namespace fs = std::filesystem;

/// Describes the mean of these models' DiTs, with the LoRAs in their raw and their EMA weights.
train::MergedAdapters adapters_in(const std::vector<model::ModelFolder>& models,
                                  std::optional<at::ScalarType> precision) {
  const model::ModelFolder& first = models.front();
  train::MergedAdapters adapters(first, "dit.safetensors");
  for (const model::ModelFolder& folder : models) {
    for (const char* file : {"dit.safetensors", "dit_ema.safetensors"}) {
      if (has_file(folder, file)) adapters.include({folder, file});
    }
  }
  if (models.size() > 1) {
    adapters.base = train::MergedAdapters::kOwnBase;
  } else if (adapters.base == train::MergedAdapters::kOwnBase && precision == at::kFloat &&
             first.card.precision != "fp32") {
    // A copy in fp32 has the same values, so a LoRA of either fits the other.
    adapters.base = listed_hash(first, model::weights_name(first, "dit"));
  }
  return adapters;
}

/// Averages one tensor at a time. The result must not outlive `models`.
checkpoint::LazyWeights mean_of(const std::vector<model::ModelFolder>& models,
                                const std::string& part) {
  std::vector<checkpoint::LazyWeights> trained;
  for (const model::ModelFolder& each : models) {
    trained.push_back(open_weights(each, model::weights_name(each, part)));
    const checkpoint::StateDict& first = trained.front().layout;
    checkpoint::require_fit({first.begin(), first.end()}, trained.back().layout,
                            "the weights to average differ");
  }
  if (trained.size() == 1) return trained.front();
  return {trained.front().layout, [trained](const std::string& name) {
            std::vector<checkpoint::StateDict> values;
            values.reserve(trained.size());
            for (const auto& weights : trained) values.push_back({{name, weights.read(name)}});
            return model::average_weights(values).at(name);
          }};
}

/// Writes the mean of the weights that the models are used with under their plain names. The
/// projector is small and always computed in float32, so it keeps its precision, and the first
/// one's note of where its values come from.
void write_mean(const std::vector<model::ModelFolder>& models, const fs::path& folder,
                std::optional<at::ScalarType> precision = std::nullopt) {
  for (const std::string part : {"projector", "dit", "decoder", "adapter"}) {
    if (part == "adapter" && !has_file(models.front(), "adapter.safetensors")) continue;
    const bool keeps_dtype = part == "projector" || part == "adapter";
    auto metadata = read_metadata(models.front(), part + ".safetensors");
    if (part == "dit") adapters_in(models, precision).record_in(metadata);
    if (part == "adapter") {
      // An adapter's summary holds only for the tensors of its own file.
      const model::ModelFolder& first = models.front();
      metadata = models.size() > 1 ? model::adapter_metadata({})
                                   : read_metadata(first, model::weights_name(first, part));
    }
    checkpoint::write_lazy_weights(
        model::raw_weights_file(folder, part), mean_of(models, part), metadata,
        {keeps_dtype ? std::nullopt : precision, checkpoint::SourcePages::release});
  }
}

nn::HeadPatterns kinds_of(const model::ModelDescription& about) {
  return about.head_map.value_or(nn::all_global(about.dit.layers, about.dit.num_heads)).layers;
}

/// What the first folder says of itself; the others must say the same of what their weights mean.
model::ModelDescription common_description(const std::vector<model::ModelFolder>& models) {
  const model::ModelDescription first = model::read_model_description(models.front());
  for (const model::ModelFolder& folder : models) {
    const model::ModelDescription about = model::read_model_description(folder);
    model::check_files(folder);
    const bool same = model::architecture_text(about) == model::architecture_text(first);
    if (same && kinds_of(about) == kinds_of(first)) continue;
    throw Error(ExitCode::usage, fmt::format("{} and {} are different models (see {}): only "
                                             "training runs of the same model can be averaged",
                                             models.front().path.string(), folder.path.string(),
                                             same ? "head_map.yaml" : "model.yaml"));
  }
  return first;
}

void apply_credit(const model::Credit& stated, model::ModelCard& card) {
  if (!stated.name.empty()) card.origin.inherits_name = false;
  card.take(stated);
}

/// A per-frame network is small, so it keeps its precision.
void pack_frame_network(const model::ModelFolder& source, const PackOptions& options) {
  model::ModelCard card = source.card;
  StagedFolder folder(options.out);
  copy_weights(source, folder.path(), {});
  apply_credit(options.credit, card);
  model::write_model_card(folder.path(), card);
  folder.finish();
  log::info("{}: {} in {}", options.out.string(), card.name, card.precision);
}

}  // namespace

void initialise(const InitOptions& options) {
  StagedFolder folder(options.out);
  if (const auto version = flashvsr::version_in(options.size); !version.empty()) {
    auto settings = options.layers > 0 ? flashvsr::published_settings(version, options.layers)
                                       : flashvsr::published_settings(version);
    settings.precision = options.precision;
    flashvsr::initialise_folder(folder.path(), settings, options.seed);
    folder.finish();
    log::info("{}: {} with random weights, for benchmarking", options.out.string(), settings.name);
    return;
  }
  if (!options.like.empty()) model::refuse_adapter(options.like, "init --like");
  auto about = options.like.empty() ? model::description_of_size(options.size)
                                    : model::read_model_description(options.like);
  about.provenance = "initial weights; not trained";
  about.origin = model::kNoOrigin;
  about.precision = options.precision;
  if (options.layers > 0 && options.layers != about.dit.layers) {
    about.dit.layers = options.layers;
    about.head_map.reset();
  }
  if (options.vae && options.like.empty() && options.size == "nano") {
    // A model folder describes its encoder together with the decoder, so both are of the VAE.
    about.decoder =
        model::decoder_from_text("{kind: wan_vae, dim: 8, num_res_blocks: 1}", about.vae);
  }
  model::initialise_model_folder(
      folder.path(), about, options.seed,
      options.local_heads ? model::HeadStart::local : model::HeadStart::plain);
  folder.finish();
  log::info("{}: {} with initial weights (not trained), {} parameters in the DiT",
            options.out.string(), about.name, model::parameter_count(about.dit));
  if (about.head_map) log::info("head map: {}", about.head_map->note);
}

void replace_decoder(const StudentOptions& options) {
  const model::ModelFolder source = catalogue::folder_at(options.model);
  model::ModelDescription about = model::read_model_description(source);
  if (options.widths.size() != 4 || std::ranges::min(options.widths) < 1) {
    throw Error(ExitCode::usage, "--widths takes four widths, as in 256,128,64,64");
  }
  about.decoder = model::decoder_from_text(
      fmt::format("{{kind: {}, widths: [{}]}}", options.kind, fmt::join(options.widths, ", ")),
      about.vae);
  about.trained = false;
  about.provenance += fmt::format("; a new {} decoder, not trained", options.kind);
  StagedFolder folder(options.out);
  // The encoder stays with the teacher: a folder tells its shape by the Wan decoder's.
  copy_weights(source, folder.path(), {"decoder", "vae_encoder"});
  if (about.encodes_lq) model::copy_fixed_weights(source, folder.path());
  model::initialise_decoder(folder.path(), about, options.seed);
  model::write_model_description(folder.path(), about);
  require_usable_encoder(folder.path());
  folder.finish();
  log::info("{}: {} with a new decoder ({}, widths {}); train it with train.parts: decoder",
            options.out.string(), about.name, options.kind, fmt::join(options.widths, ", "));
}

void average(const std::vector<fs::path>& paths, const fs::path& out) {
  std::vector<model::ModelFolder> models;
  models.reserve(paths.size());
  for (const fs::path& path : paths) models.push_back(catalogue::folder_at(path));
  for (const model::ModelFolder& each : models) {
    if (each.card.network.empty()) continue;
    throw Error(ExitCode::usage,
                fmt::format("average takes only OASIS models, but {} is a per-frame network: score "
                            "the runs with oasis-eval, and use the best one",
                            each.path.string()));
  }
  model::ModelDescription about = common_description(models);
  StagedFolder folder(out);
  write_mean(models, folder.path());
  model::copy_fixed_weights(models.front(), folder.path());
  about.provenance += fmt::format("; mean of {} trainings", models.size());
  model::write_model_description(folder.path(), about);
  folder.finish();
  log::info("{}: averaged {} training runs of {}", out.string(), models.size(), about.name);
}

void pack(const PackOptions& options) {
  const model::ModelFolder source = catalogue::folder_at(options.model);
  model::check_files(source);
  if (!source.card.network.empty()) return pack_frame_network(source, options);
  model::ModelDescription about = model::read_model_description(source);
  StagedFolder folder(options.out);
  write_mean({source}, folder.path(), precision_from(options.precision, c10::Device(c10::kCPU)));
  copy_weights(source, folder.path(), {"projector", "dit", "decoder", "adapter", "vae_encoder"});
  // A copy in fp32 serves as a start model, whose latent loss needs the encoder.
  if (about.encodes_lq || options.precision == "fp32") {
    model::copy_fixed_weights(source, folder.path());
  }
  about.precision = options.precision;
  apply_credit(options.credit, about);
  model::write_model_description(folder.path(), about);
  folder.finish();
  log::info("{}: {} in {}", options.out.string(), about.name, about.precision);
}

void copy_weights(const model::ModelFolder& from, const fs::path& to,
                  std::initializer_list<std::string_view> left_out) {
  for (const std::string& name : weight_files(from)) {
    const bool is_left_out = std::any_of(left_out.begin(), left_out.end(),
                                         [&](auto start) { return name.starts_with(start); });
    if (!is_left_out) copy_weight_file(from, name, to);
  }
}

void copy_all_but_dit(const model::ModelFolder& from, const fs::path& to, bool raw) {
  for (const std::string part : {"projector", "decoder", "adapter"}) {
    if (part == "adapter" && !has_file(from, "adapter.safetensors")) continue;
    const std::string file = model::weights_name(from, part, raw);
    checkpoint::write_safetensors(
        model::raw_weights_file(to, part), read_weights(from, file),
        read_metadata(from, part == "adapter" ? file : part + ".safetensors"));
  }
  model::copy_fixed_weights(from, to);
}

void require_usable_encoder(const fs::path& folder) {
  const model::ModelDescription about = model::read_model_description(folder);
  if (!about.encodes_lq) return;
  checkpoint::require_fit(
      about.decoder->make_encoder(about.vae, at::TensorOptions(at::kMeta))->parameters(),
      model::read_weights(folder, "vae_encoder.safetensors"),
      "a light decoder can be combined only with the published Wan encoder");
}

void refuse_weight_file_name(const fs::path& out, std::string_view advice) {
  const std::string extension = config::small_letters(out.extension().string());
  for (const char* known : {".safetensors", ".pth", ".pt", ".ckpt", ".onnx", ".bin", ".gguf"}) {
    if (extension != known) continue;
    throw Error(ExitCode::usage, fmt::format("{}: this command cannot write a {} file; {}",
                                             out.string(), out.extension().string(), advice));
  }
}

}  // namespace oasis::convert

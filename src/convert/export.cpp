#include "convert/export.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "convert/model_folders.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/model_description.h"
#include "model/wan/dit_keys.h"
#include "model/wan/dit_lora.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::convert {
namespace {

namespace fs = std::filesystem;

/// config.json as diffusers' WanTransformer3DModel writes it.
nlohmann::ordered_json diffusers_config(const model::WanDitConfig& dit) {
  return {{"_class_name", "WanTransformer3DModel"},
          {"added_kv_proj_dim", nullptr},
          {"attention_head_dim", dit.head_dim()},
          {"cross_attn_norm", true},
          {"eps", dit.eps},
          {"ffn_dim", dit.ffn_dim},
          {"freq_dim", dit.freq_dim},
          {"image_dim", nullptr},
          {"in_channels", dit.in_channels},
          {"num_attention_heads", dit.num_heads},
          {"num_layers", dit.layers},
          {"out_channels", dit.out_channels},
          {"patch_size", {1, 2, 2}},
          {"pos_embed_seq_len", nullptr},
          {"qk_norm", "rms_norm_across_heads"},
          {"rope_max_seq_len", 1024},
          {"text_dim", dit.text_dim}};
}

/// config.json as the official WanModel writes it.
nlohmann::ordered_json official_config(const model::WanDitConfig& dit) {
  return {{"_class_name", "WanModel"},
          {"dim", dit.dim},
          {"eps", dit.eps},
          {"ffn_dim", dit.ffn_dim},
          {"freq_dim", dit.freq_dim},
          {"in_dim", dit.in_channels},
          {"model_type", "t2v"},
          {"num_heads", dit.num_heads},
          {"num_layers", dit.layers},
          {"out_dim", dit.out_channels},
          {"text_len", dit.text_len}};
}

void refuse_to_replace(const fs::path& file) {
  if (!fs::exists(file)) return;
  throw Error(ExitCode::usage,
              fmt::format("{}: already exists; choose another file", file.string()));
}

checkpoint::WriteOptions writing_of(const ExportOptions& options) {
  checkpoint::WriteOptions writing{std::nullopt, checkpoint::SourcePages::release};
  if (!options.precision.empty()) {
    writing.dtype = precision_from(options.precision, c10::Device(c10::kCPU));
  }
  return writing;
}

/// Other programs ignore the file, so the user has to know.
void export_head_map(const nn::HeadMap& map, const fs::path& folder) {
  nn::write_head_map(folder / "head_map.yaml", map);
  log::warn(
      "the DiT's output depends on its head map, which is in head_map.yaml; in diffusers, apply "
      "it with oasis_vsr.diffusers.apply_head_map (docs/python.md)");
}

/// The prompt is padded with zeros to its full length, as Wan's pipelines do.
checkpoint::StateDict conditioning_of(const model::ModelFolder& model,
                                      const model::ModelDescription& about) {
  const at::Tensor prompt = at::zeros({1, about.dit.text_len, about.dit.text_dim}, at::kFloat);
  if (about.prompt != "zeros") {
    const auto file = model.path / "empty_prompt.safetensors";
    const at::Tensor rows = read_weights(model, file.filename())["context"];
    if (!rows.defined() || rows.dim() != 2 || rows.size(0) > prompt.size(1) ||
        rows.size(1) != prompt.size(2)) {
      throw checkpoint::unreadable(file, "expected a tensor 'context' of at most {} rows of {}",
                                   prompt.size(1), prompt.size(2));
    }
    prompt[0].narrow(0, 0, rows.size(0)).copy_(rows);
  }
  return {{"encoder_hidden_states", prompt},
          {"timestep", at::full({1}, about.timestep, at::kFloat)},
          {"sigma", at::full({1}, about.sigma, at::kFloat)}};
}

void export_parts(const model::ModelFolder& source, const ExportOptions& options,
                  const model::ModelDescription& about, const fs::path& folder) {
  fs::create_directory(folder);
  copy_all_but_dit(source, folder, /*raw=*/options.weights == "raw");
  checkpoint::write_safetensors(folder / kExportedConditioning, conditioning_of(source, about));
  model::write_model_description(folder, about);
  log::info("{}: projector, decoder, prompt, timestep and sigma",
            (options.out / kExportedParts).string());
}

/// The folder has the names of BasicSR's .pth files, which other programs look for.
void export_network(const model::ModelFolder& source, const ExportOptions& options) {
  if (options.out.extension() != ".safetensors" || options.lora || options.weights != "auto") {
    throw Error(ExitCode::usage,
                fmt::format("{}: this model has a single set of weights: pass --out "
                            "NAME.safetensors, and neither --lora nor --weights",
                            options.model.string()));
  }
  refuse_to_replace(options.out);
  const auto tensors = read_weights(source, "network.safetensors");
  checkpoint::write_safetensors(options.out, tensors, {{"format", "pt"}}, writing_of(options));
  log::info("{}: {} tensors with BasicSR names", options.out.string(), tensors.size());
}

}  // namespace

void export_weights(const ExportOptions& options) {
  const model::ModelFolder source = catalogue::folder_at(options.model);
  if (!source.card.network.empty()) return export_network(source, options);
  model::refuse_adapter(source, "an export");
  const fs::path averaged = model::averaged_weights_file(options.model, "dit");
  fs::path weights = options.model / model::weights_name(source, "dit", options.weights == "raw");
  if (options.weights == "ema") weights = averaged;
  const fs::path adapter =
      options.model / (weights == averaged ? "dit_lora_ema.safetensors" : "dit_lora.safetensors");
  const bool has_adapter = has_file(source, adapter.filename());
  if (options.lora && !has_adapter) {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: not found; the model was not trained with lora, or needs other --weights",
                    adapter.string()));
  }
  std::optional<StagedFolder> folder;
  if (options.out.extension() != ".safetensors") {
    folder.emplace(options.out);
  } else {
    refuse_to_replace(options.out);
  }

  const bool diffusers = options.to == "diffusers";
  const auto write = [&](const fs::path& name, const checkpoint::LazyWeights& tensors) {
    checkpoint::write_lazy_weights(folder ? folder->path() / name : options.out, tensors,
                                   {{"format", "pt"}}, writing_of(options));
  };
  if (!options.lora) {
    const model::ModelDescription about = model::read_model_description(source);
    const model::WanDitConfig& dit = about.dit;
    checkpoint::LazyWeights tensors = open_weights(source, weights.filename());
    checkpoint::require_fit(model::dit_targets(dit), tensors.layout, weights.string());
    if (diffusers) tensors = tensors.renamed(model::to_diffusers_dit);
    write("diffusion_pytorch_model.safetensors", tensors);
    if (folder) {
      const auto config = diffusers ? diffusers_config(dit) : official_config(dit);
      write_file(folder->path() / "config.json", config.dump(2) + "\n");
      if (has_adapter) fs::create_directory(folder->path() / "lora");
    }
    log::info("{}: {} tensors of {} with {} names", options.out.string(), tensors.layout.size(),
              weights.string(), options.to);
    if (folder) {
      export_parts(source, options, about, folder->path() / kExportedParts);
      if (about.head_map) export_head_map(*about.head_map, folder->path());
    } else {
      log::warn("a single file holds only the DiT; export to a folder to keep {}",
                about.head_map ? "its head map, on which its output depends, and the projector"
                               : "the projector");
    }
  }
  if (has_adapter && (options.lora || folder)) {
    const auto naming = diffusers ? model::DitNaming::diffusers : model::DitNaming::official;
    const auto tensors = model::published_lora(read_adapter(source, adapter.filename()), naming);
    const fs::path name = "pytorch_lora_weights.safetensors";
    write(options.lora ? name : "lora" / name, checkpoint::LazyWeights::of(tensors));
    log::info("{}: LoRA for {} layers, with its scale folded into B", adapter.string(),
              tensors.size() / 2);
  }
  if (folder) folder->finish();
}

}  // namespace oasis::convert

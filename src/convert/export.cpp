#include "convert/export.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "catalogue/saved_runs.h"
#include "checkpoint/safetensors.h"
#include "checkpoint/strict_json.h"
#include "convert/model_folders.h"
#include "convert/shared_lora.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "core/precision.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "model/oasis/model_description.h"
#include "model/private_names.h"
#include "model/wan/dit_keys.h"
#include "model/wan/dit_lora.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "trainable/lora_record.h"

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
  nn::write_head_map(folder / "head_map.yaml", model::without_clip_names(map));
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

void write_published_lora(const model::DitLora& lora, const ExportOptions& options,
                          const fs::path& file) {
  checkpoint::SafetensorsMetadata metadata = lora.metadata;
  std::erase_if(metadata, [](const auto& x) { return !x.first.starts_with(train::kLoraRecord); });
  metadata["format"] = "pt";
  if (!lora.base.empty()) metadata["base"] = lora.base;
  const auto naming =
      options.to == "diffusers" ? model::DitNaming::diffusers : model::DitNaming::official;
  checkpoint::write_safetensors(file, model::published_lora(lora, naming), metadata,
                                writing_of(options));
}

/// Writes what else the run of `lora` changed. By default, an EMA comes with the raw weights, since
/// a later stage starts from those.
void export_changed_parts(const model::ModelFolder& source, const model::DitLora& lora, bool raw,
                          const ExportOptions& options, const fs::path& folder) {
  const bool with_both = !raw && options.weights == "auto";
  const SharedLora shared = with_both ? SharedLora{lora_of_result(source, true), lora, source}
                                      : SharedLora{.raw = lora, .run = source};
  fs::create_directory(folder);
  if (with_both) write_published_lora(shared.raw, options, folder / "dit_lora.safetensors");
  for (const std::string part : {"projector", "decoder"}) {
    if (!shared.brings(part)) continue;
    const std::string name = model::weights_name(source, part, raw), plain = part + ".safetensors";
    checkpoint::write_safetensors(folder / plain, read_weights(source, with_both ? plain : name),
                                  read_metadata(source, plain));
    if (with_both && name != plain) copy_weight_file(source, name, folder);
  }
  model::write_model_description(folder, model::read_model_description(source));
}

void export_lora(const model::ModelFolder& source, bool raw, const ExportOptions& options,
                 const std::optional<StagedFolder>& folder) {
  const model::DitLora lora = lora_of_result(source, raw);
  write_published_lora(lora, options, folder ? folder->path() / kExportedLora : options.out);
  if (folder) {
    export_changed_parts(source, lora, raw, options, folder->path() / kExportedParts);
  } else if (const auto parts = train::changed_parts(lora); !parts.empty()) {
    log::warn(
        "{}: a single file holds only the LoRA. For oasis-convert merge, export to a folder, which "
        "keeps the run's {}",
        options.out.string(), fmt::join(parts, ", "));
  }
  log::info("{}: LoRA for {} layers, with its scale folded into B", options.out.string(),
            lora.factors.size() / 2);
}

/// The folder has the names of BasicSR's .pth files, which other programs look for.
void export_network(const model::ModelFolder& source, const ExportOptions& options) {
  if (options.out.extension() != ".safetensors" || options.lora || options.weights != "auto") {
    throw Error(ExitCode::usage,
                fmt::format("{}: a per-frame network is exported only as safetensors, not as .pth "
                            "or ONNX: pass --out NAME.safetensors, without --lora or --weights",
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
    refuse_weight_file_name(options.out, "pass --out NAME.safetensors, or the name of a folder");
    folder.emplace(options.out);
  } else {
    refuse_to_replace(options.out);
  }

  if (options.lora) {
    export_lora(source, weights != averaged, options, folder);
  } else {
    const bool diffusers = options.to == "diffusers";
    const model::ModelDescription about = model::read_model_description(source);
    const model::WanDitConfig& dit = about.dit;
    checkpoint::LazyWeights tensors = open_weights(source, weights.filename());
    checkpoint::require_fit(model::dit_targets(dit), tensors.layout, weights.string());
    if (diffusers) tensors = tensors.renamed(model::to_diffusers_dit);
    checkpoint::write_lazy_weights(
        folder ? folder->path() / "diffusion_pytorch_model.safetensors" : options.out, tensors,
        {{"format", "pt"}}, writing_of(options));
    if (folder) {
      const auto config = diffusers ? diffusers_config(dit) : official_config(dit);
      write_file(folder->path() / "config.json", config.dump(2) + "\n");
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
    if (folder && has_adapter) {
      fs::create_directory(folder->path() / "lora");
      write_published_lora(read_adapter(source, adapter.filename()), options,
                           folder->path() / "lora" / kExportedLora);
      log::info("{}: the LoRA, with its scale folded into B", (options.out / "lora").string());
    }
  }
  if (folder) folder->finish();
}

}  // namespace oasis::convert

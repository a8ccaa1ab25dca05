#include "trainable/lora_record.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

#include "core/files/sha256.h"
#include "model/model_files.h"

namespace oasis::train {
namespace {

const std::string kPartBefore = kLoraRecord + "before.";
const std::string kPartAfter = kLoraRecord + "after.";

// Returns a fingerprint (a hash or a setting's value) of each part of the model other than the DiT.
// Fingerprints are stored in LoRA files, so their computation must never change.
std::map<std::string, std::string> part_fingerprints(const model::ModelFolder& model,
                                                     const model::ModelDescription& about,
                                                     bool raw) {
  const auto hash_of_values = [&](const std::string& part) {
    const auto weights = open_weights(model, model::weights_name(model, part, raw));
    Sha256 hash;
    for (const auto& item : weights.layout) {
      const at::Tensor values = weights.read(item.first).to(at::kFloat).contiguous();
      hash.add({static_cast<const char*>(values.const_data_ptr()), values.nbytes()});
    }
    return hash.finish();
  };
  Sha256 heads;
  heads.add(fmt::format("{} {} {}", about.window.frames, about.window.rows, about.window.cols));
  const auto map = about.head_map.value_or(nn::all_global(about.dit.layers, about.dit.num_heads));
  for (const auto& layer : map.layers) heads.add(fmt::format("\n{}", fmt::join(layer, "\n")));
  std::map<std::string, std::string> parts = {{"decoder", hash_of_values("decoder")},
                                              {"head map", heads.finish()},
                                              {"timestep", fmt::to_string(about.timestep)},
                                              {"sigma", fmt::to_string(about.sigma)},
                                              {"prompt", about.prompt}};
  if (about.encodes_lq) {
    parts["encodes_lq"] = about.lq_filter == model::LqFilter::bilinear ? "bilinear" : "bicubic";
  } else {
    parts["projector"] = hash_of_values("projector");
  }
  if (!about.adapter.empty()) parts["adapter"] = hash_of_values("adapter");
  return parts;
}

/// Returns the names of the model parts, such as "projector", for which `differs(part,
/// fingerprint)` is true. `fingerprint` is the part's hash or value after the LoRA was trained, as
/// stored in `lora.metadata`.
template <class Predicate>
std::vector<std::string> result_parts_if(const model::DitLora& lora, const Predicate& differs) {
  std::vector<std::string> parts;
  for (const auto& [key, fingerprint] : lora.metadata) {
    if (!key.starts_with(kPartAfter)) continue;
    const std::string part = key.substr(kPartAfter.size());
    if (differs(part, fingerprint)) parts.push_back(part);
  }
  return parts;
}

/// Returns the LoRAs merged into the DiT of the model `start`, and the base weights they were
/// merged into. The base is given by its hash, never as "self", so that the result can be stored in
/// another file.
MergedAdapters as_base_of_run(const model::ModelFolder& start) {
  MergedAdapters adapters(start, "dit.safetensors");
  if (adapters.base == MergedAdapters::kOwnBase) {
    adapters.base = std::map(start.card.files)["dit.safetensors"];
  }
  return adapters;
}

}  // namespace

checkpoint::SafetensorsMetadata result_dit_metadata(const model::ModelFolder& start,
                                                    bool dit_learns) {
  checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}};
  MergedAdapters adapters(start, "dit.safetensors");
  if (dit_learns) {
    adapters.base = MergedAdapters::kOwnBase;
  } else if (!adapters.empty() && adapters.base == MergedAdapters::kOwnBase) {
    adapters = as_base_of_run(start);
  }
  adapters.record_in(metadata);
  return metadata;
}

checkpoint::SafetensorsMetadata record_of_start(const model::ModelFolder& start,
                                                bool trains_in_bf16) {
  const model::ModelDescription about = model::read_model_description(start);
  checkpoint::SafetensorsMetadata record = {{kLoraTrainedIn, trains_in_bf16 ? "bf16" : "fp32"},
                                            {kLoraStoredIn, about.precision}};
  as_base_of_run(start).record_in(record, kLoraRecord);
  auto parts = part_fingerprints(start, about, /*raw=*/true);
  // A projector that the trainer fitted by ridge regression is not in other users' copies of the
  // start model. Omit its fingerprint, so that it counts as changed by the run and is shared with
  // the LoRA.
  if (!about.trained && read_metadata(start, "projector.safetensors")["origin"] == "ridge") {
    parts.erase("projector");
  }
  for (const auto& [part, fingerprint] : parts) record[kPartBefore + part] = fingerprint;
  return record;
}

void record_result(checkpoint::SafetensorsMetadata& record, const model::ModelFolder& result,
                   const model::ModelDescription& about, bool raw) {
  std::erase_if(record, [](const auto& entry) { return entry.first.starts_with(kPartAfter); });
  for (const auto& [part, fingerprint] : part_fingerprints(result, about, raw)) {
    record[kPartAfter + part] = fingerprint;
  }
}

bool knows_start(const model::DitLora& lora) { return lora.metadata.contains(kLoraTrainedIn); }

MergedAdapters start_dit_of(const model::DitLora& lora) {
  MergedAdapters adapters(lora.metadata, kLoraRecord);
  if (adapters.base == MergedAdapters::kOwnBase) adapters.base = lora.base;
  return adapters;
}

std::vector<std::string> changed_parts(const model::DitLora& lora) {
  if (!knows_start(lora)) return {};
  return result_parts_if(lora, [&](const std::string& part, const std::string& after) {
    const auto before = lora.metadata.find(kPartBefore + part);
    return before == lora.metadata.end() || before->second != after;
  });
}

std::vector<std::string> missing_parts(const model::DitLora& lora,
                                       const model::ModelFolder& model) {
  const model::ModelDescription about = model::read_model_description(model);
  auto raw = part_fingerprints(model, about, true), used = part_fingerprints(model, about, false);
  return result_parts_if(lora, [&](const std::string& part, const std::string& fingerprint) {
    return raw[part] != fingerprint && used[part] != fingerprint;
  });
}

}  // namespace oasis::train

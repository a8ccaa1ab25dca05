#include "convert/save_network.h"

#include <ATen/ATen.h>

#include <map>
#include <string>

#include "checkpoint/safetensors.h"
#include "core/files/staged_folder.h"
#include "model/model_files.h"
#include "model/model_folder.h"
#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "model/oasis/network.h"
#include "oasis/core/device.h"
#include "oasis/core/log.h"
#include "trainable/lora_record.h"

namespace oasis::convert {
namespace {

/// Summarises the adapter of `network` on an input of the size with which `source` was trained.
std::string summary_to_save(const model::Network& network, const model::ModelFolder& source) {
  const auto earlier = stored_summary(source, "adapter.safetensors");
  model::AdapterSummariser summariser(network.about, network.dit->parameters().front().device());
  std::string summary = summariser.summarise(adapter_state(*network.adapter),
                                             earlier ? earlier->size : model::kDefaultLqSize);
  if (summary.empty()) warn_of_missing_summary(network.about, summariser.problem());
  return summary;
}

}  // namespace

void save_network(const model::Network& network, const model::ModelFolder& source,
                  const std::filesystem::path& out, bool as_trained) {
  const at::NoGradGuard no_grad;
  StagedFolder folder(out);
  std::map<std::string, checkpoint::StateDict> parts;
  for (const auto& [name, tensor] : network.parameters()) {
    const std::size_t dot = name.find('.');
    parts[name.substr(0, dot)].emplace(name.substr(dot + 1), tensor);
  }
  if (network.adapter) parts["adapter"] = adapter_state(*network.adapter);
  for (const auto& [part, tensors] : parts) {
    // Carry over the source file's metadata, which for the projector records whether it has been
    // fitted or trained.
    const auto original = part + ".safetensors";
    checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}};
    if (as_trained && part == "projector" && !network.about.encodes_lq) {
      metadata["origin"] = "trained";
    } else if (part == "adapter") {
      metadata = model::adapter_metadata(summary_to_save(network, source));
    } else if (has_file(source, original)) {
      metadata = part == "dit" ? train::result_dit_metadata(source, /*dit_learns=*/true)
                               : read_metadata(source, original);
    }
    checkpoint::write_safetensors(model::raw_weights_file(folder.path(), part), tensors, metadata);
  }

  // Copy the fixed weights from `source`. A missing VAE encoder is only a warning, because `source`
  // may be a checkpoint that its run has since deleted.
  model::ModelDescription about = network.about;
  model::copy_fixed_weights(source, folder.path());
  if (about.prompt != "zeros") {
    checkpoint::write_safetensors(folder.path() / "empty_prompt.safetensors",
                                  {{"context", network.prompt}});
  }
  const char* const encoder = "vae_encoder.safetensors";
  if (about.files.contains(encoder) && !std::filesystem::exists(folder.path() / encoder)) {
    log::warn("{}: not found, so {} has no VAE encoder", (source.path / encoder).string(),
              out.string());
  }
  about.precision = precision_name(parts.at("dit").begin()->second.scalar_type());
  about.trained = about.trained || as_trained;
  about.origin = model::ModelOrigin{about.origin.step};
  about.provenance +=
      as_trained ? "; trained by a user's program" : "; loaded and saved again by a user's program";
  model::write_model_description(folder.path(), about);
  folder.finish();
}

}  // namespace oasis::convert

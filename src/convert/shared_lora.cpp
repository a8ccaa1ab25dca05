#include "convert/shared_lora.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "catalogue/saved_runs.h"
#include "convert/export.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "oasis/core/error.h"
#include "trainable/lora_record.h"

namespace oasis::convert {
namespace {

SharedLora open_lora_result(const model::ModelFolder& result) {
  if (!has_file(result, "dit_lora.safetensors")) {
    throw Error(ExitCode::usage,
                fmt::format("{}: this model has no dit_lora.safetensors; --lora takes a run that "
                            "was trained with lora, or its export",
                            result.path.string()));
  }
  model::refuse_adapter(result, "a merge of its LoRA");
  SharedLora shared{.raw = lora_of_result(result, true), .run = result};
  if (has_file(result, "dit_lora_ema.safetensors")) shared.ema = lora_of_result(result, false);
  return shared;
}

SharedLora open_lora_export(const std::filesystem::path& folder) {
  const model::ModelFolder parts(folder / kExportedParts);
  model::check_files(parts);
  const model::DitLora lora = model::read_lora(folder / kExportedLora);
  if (!has_file(parts, "dit_lora.safetensors")) return {.raw = lora, .run = parts};
  return {read_adapter(parts, "dit_lora.safetensors"), lora, parts};
}

}  // namespace

SharedLora open_shared_lora(const std::filesystem::path& path) {
  std::error_code error;
  if (exists(path / kExportedLora, error) && exists(path / kExportedParts, error)) {
    return open_lora_export(path);
  }
  // Try to read `path` as a plain LoRA first. Another trainer's LoRA folder may also have a
  // state.json or model.yaml, and would be mistaken for an OASIS checkpoint or model.
  try {
    return {.raw = model::read_lora(path)};
  } catch (const Error&) {
    if (model::holds_model(path)) return open_lora_result(path);
    if (const auto result = catalogue::model_of_run(path)) return open_lora_result(*result);
    throw;
  }
}

model::DitLora lora_of_result(const model::ModelFolder& result, bool raw) {
  // Leave the DiT files out of the file check: only the LoRA is read, and the user may have deleted
  // them to save space.
  model::ModelFolder needed = result;
  for (const char* file : {"dit.safetensors", "dit_ema.safetensors"}) needed.card.files.erase(file);
  model::check_files(needed);
  model::DitLora lora = read_adapter(result, model::weights_name(result, "dit_lora", raw));
  train::record_result(lora.metadata, result, model::read_model_description(result), raw);
  if (!result.card.licence.empty()) lora.metadata[train::kLoraLicence] = result.card.licence;
  return lora;
}

bool SharedLora::brings(const std::string& part) const {
  if (!run) return false;
  const auto is_changed = [&](const model::DitLora& lora) {
    return std::ranges::count(train::changed_parts(lora), part) > 0;
  };
  if (train::knows_start(raw)) return is_changed(raw) || (ema && is_changed(*ema));
  const auto decoder = model::read_model_description(*run).decoder;
  return part != "decoder" || !decoder->is_vae() || decoder->is_pretrainable();
}

std::string listed_hash(const model::ModelFolder& model, const std::string& name) {
  return model.checkpoint ? hash_of_file(model, name) : std::map(model.card.files)[name];
}

}  // namespace oasis::convert

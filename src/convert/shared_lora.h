#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::convert {

/// The name of the LoRA file that `oasis-convert export --lora` writes. diffusers looks for this
/// name.
inline constexpr const char* kExportedLora = "pytorch_lora_weights.safetensors";

/// A LoRA to be merged, with its EMA weights and its run's other trained parts, if they were
/// supplied.
struct SharedLora {
  model::DitLora raw;
  std::optional<model::DitLora> ema = {};
  /// The final model of the run that trained the LoRA (without the DiT, if exported). Not set for a
  /// single LoRA file.
  std::optional<model::ModelFolder> run = {};

  /// Whether this LoRA comes with its own `part` ("projector" or "decoder"), which a merge should
  /// use instead of the base model's. True if `run` is set and its training changed the part or,
  /// where that is not recorded, could have.
  bool brings(const std::string& part) const;
};

/// Opens the LoRA at `path`, which is a LoRA file, a folder that `export --lora` wrote, or a
/// training run's folder, model or checkpoint. Throws `oasis::Error` if the files are damaged, if
/// the run trained no LoRA, or if its model has an adapter (a user-defined module).
SharedLora open_shared_lora(const std::filesystem::path& path);

/// Reads the LoRA from `result`, the model folder of a LoRA training run. Returns the raw weights
/// if `raw` is set or there is no EMA, and otherwise the EMA. The hashes of the model's other parts
/// in its metadata are refreshed, in case the user edited them.
model::DitLora lora_of_result(const model::ModelFolder& result, bool raw);

/// Returns the hash that the model's model.yaml lists for the file `name`, or an empty string. A
/// checkpoint has no such list, so the hash is computed instead.
std::string listed_hash(const model::ModelFolder& model, const std::string& name);

}  // namespace oasis::convert

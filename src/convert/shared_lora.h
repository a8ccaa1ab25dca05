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

/// A LoRA to be merged: its raw weights and, if they were supplied with it, its EMA weights and the
/// rest of the model that its training run produced.
struct SharedLora {
  model::DitLora raw;
  std::optional<model::DitLora> ema = {};
  /// The model that the LoRA's training run produced, or the exported copy of it without the DiT.
  /// Not set if the LoRA was given as a single file.
  std::optional<model::ModelFolder> run = {};

  /// Whether a merge should take `part` ("projector" or "decoder") from `run` instead of from the
  /// model that the LoRA is merged into. This is true for the parts that the run changed. If the
  /// LoRA does not record which those are, it is true for every trainable part.
  bool brings(const std::string& part) const;
};

/// Opens the LoRA at `path`, which is a LoRA file, a folder that `export --lora` wrote, or a
/// training run's folder, model or checkpoint. Throws `oasis::Error` if the files are damaged, if
/// the run trained no LoRA, or if its model has an adapter (a user-defined module).
SharedLora open_shared_lora(const std::filesystem::path& path);

/// Reads the LoRA from `result`, the model that a LoRA run produced: the raw weights if `raw` is
/// set, and otherwise the EMA if there is one. The LoRA's metadata about the model's other parts is
/// recomputed, because the user may have edited the model since the run.
model::DitLora lora_of_result(const model::ModelFolder& result, bool raw);

/// Returns the hash that the model's model.yaml lists for the file `name`, or an empty string. A
/// checkpoint has no such list, so the hash is computed instead.
std::string listed_hash(const model::ModelFolder& model, const std::string& name);

}  // namespace oasis::convert

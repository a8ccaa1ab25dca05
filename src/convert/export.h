#pragma once

#include <filesystem>
#include <string>

namespace oasis::convert {

/// The subfolder of an export with the rest of the model: a model folder without the transformer.
/// Other programs expect a single safetensors file at the top.
inline constexpr const char* kExportedParts = "oasis";
/// In that subfolder: `encoder_hidden_states` and `timestep` as diffusers takes them, and `sigma`.
inline constexpr const char* kExportedConditioning = "conditioning.safetensors";

struct ExportOptions {
  std::filesystem::path model;
  std::filesystem::path out;     ///< a file (name.safetensors), or a folder, with a config.json
  std::string to = "diffusers";  ///< whose tensor names: diffusers or official
  std::string weights = "auto";  ///< raw, ema, or auto: ema where there is one
  std::string precision;         ///< fp32, bf16, fp16; empty: as stored
  bool lora = false;             ///< only the LoRA and, in a folder, what else its run changed
};

/// The transformer of a model folder as other programs read it; a folder gets its adapter, its head
/// map and `kExportedParts` too. Of a network that sees single frames the file that its published
/// program reads. `oasis::Error` (usage) if `out` is there already, or is named like a
/// file of another format.
void export_weights(const ExportOptions& options);

}  // namespace oasis::convert

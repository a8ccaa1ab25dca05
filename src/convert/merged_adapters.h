#pragma once

#include <array>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::convert {

/// Tracks the LoRAs that are merged into a transformer's weights, so that none is merged twice.
/// Each is identified by a random projection of its update, which survives renaming, rescaling and
/// rounding of the file.
class MergedAdapters {
 public:
  /// Adds the LoRAs that are merged into the model's file `name`, "dit.safetensors" or
  /// "dit_ema.safetensors": those recorded in its metadata, and the one that training saved beside
  /// it.
  void read(const model::ModelFolder& model, const std::string& name);

  /// Whether merging `lora` with this strength would add an already merged LoRA again. A strength
  /// of the opposite sign subtracts that LoRA, and so does not count.
  bool contains(const model::DitLora& lora, double strength) const;

  void add(const model::DitLora& lora, double strength);

  /// Records the merged LoRAs in the metadata of a transformer's weight file.
  void record_in(checkpoint::SafetensorsMetadata& metadata) const;

  using Projection = std::array<double, 32>;

 private:
  std::vector<Projection> updates_;
};

}  // namespace oasis::convert

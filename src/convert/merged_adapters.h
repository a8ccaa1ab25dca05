#pragma once

#include <array>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::convert {

/// The LoRAs that a transformer's weights contain, so that none is added twice. Each is known by a
/// random projection of its update, which survives renaming, rescaling and rounding of the file.
class MergedAdapters {
 public:
  /// Adds those of a model's file `name`, "dit.safetensors" or "dit_ema.safetensors": the ones that
  /// its metadata records, and the one that training has left beside it.
  void read(const model::ModelFolder& model, const std::string& name);

  /// Whether merging `lora` with this strength would add one of them again. A strength of the other
  /// sign takes it out instead.
  bool contains(const model::DitLora& lora, double strength) const;

  void add(const model::DitLora& lora, double strength);

  /// Puts them into the metadata of a transformer's weights.
  void record_in(checkpoint::SafetensorsMetadata& metadata) const;

  using Projection = std::array<double, 32>;

 private:
  std::vector<Projection> updates_;
};

}  // namespace oasis::convert

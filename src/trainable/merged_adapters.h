#pragma once

#include <array>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::train {

/// Describes a transformer's weights as a base and the LoRAs that are merged into it. Unlike a
/// hash, this does not depend on how the merges were rounded. Each LoRA is identified by a random
/// projection of its update, which survives renaming, rescaling and rounding of the file.
class MergedAdapters {
 public:
  /// The `base` of weights that were trained or averaged after their last merge, or never merged.
  static constexpr const char* kOwnBase = "self";

  /// Reads what `record_in` wrote with this prefix.
  MergedAdapters(const checkpoint::SafetensorsMetadata& metadata, const std::string& prefix);

  /// Describes the model's file `name`, "dit.safetensors" or "dit_ema.safetensors", by its metadata
  /// and the LoRA that training saved beside it.
  MergedAdapters(const model::ModelFolder& model, const std::string& name);

  bool empty() const { return updates_.empty(); }

  /// Returns the strength at which `lora` is merged, or 0 if no recorded update is a multiple of
  /// its update, within rounding.
  double strength_of(const model::DitLora& lora) const;

  /// Tells a LoRA from its EMA, which can be nearly a multiple of it. Returns whether `lora` is
  /// merged at strength 1, or a recorded update is a multiple of `lora` but not of `other`.
  bool contains_rather(const model::DitLora& lora, const model::DitLora& other) const;

  /// Whether both have the same LoRAs at the same strengths, and no different bases.
  bool matches(const MergedAdapters& other) const;

  /// A LoRA that is merged with the opposite sign is reduced or removed.
  void add(const model::DitLora& lora, double strength);

  /// Adds those LoRAs of `other` that are not listed yet.
  void include(const MergedAdapters& other);

  /// Writes the entries `merged_loras` and `merged_into`, unless they would say nothing.
  void record_in(checkpoint::SafetensorsMetadata& metadata, const std::string& prefix = "") const;

  using Projection = std::array<double, 32>;

  /// The hash of the weight file into which the LoRAs were merged, `kOwnBase`, or empty if unknown.
  std::string base = kOwnBase;

 private:
  bool lists(const Projection& update) const;

  std::vector<Projection> updates_;
};

/// Whether two LoRAs have the same update, apart from rounding.
bool is_same_lora(const model::DitLora& a, const model::DitLora& b);

}  // namespace oasis::train

#pragma once

#include <array>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::train {

/// Records which LoRAs are merged into a DiT, and into which base weights. Each LoRA is identified
/// by a fingerprint (a random projection of its weight update B A), which survives renaming,
/// rescaling and rounding.
class MergedAdapters {
 public:
  /// The value of `base` for weights that are not just another file plus LoRAs: no LoRA was merged
  /// into them, or they were trained or averaged afterwards.
  static constexpr const char* kOwnBase = "self";

  /// Reads the list of merged LoRAs from safetensors metadata that `record_in` wrote with the same
  /// key `prefix`.
  MergedAdapters(const checkpoint::SafetensorsMetadata& metadata, const std::string& prefix);

  /// Reads which LoRAs are merged into the model's DiT file `name`, "dit.safetensors" or
  /// "dit_ema.safetensors". These are the LoRAs in the file's metadata, plus the one that a LoRA
  /// run saved beside the file.
  MergedAdapters(const model::ModelFolder& model, const std::string& name);

  bool empty() const { return updates_.empty(); }

  /// Returns the strength at which `lora` is merged into the weights, or 0 if it is not merged.
  double strength_of(const model::DitLora& lora) const;

  /// Tells which of two similar LoRAs, such as a LoRA and its EMA, is merged into the weights.
  /// Returns true if `lora` is merged at strength 1, or at another strength with an update that
  /// `other` does not also match.
  bool contains_rather(const model::DitLora& lora, const model::DitLora& other) const;

  /// Whether this and `other` list the same LoRAs at the same strengths, merged into the same base
  /// weights. An unknown base matches any base.
  bool matches(const MergedAdapters& other) const;

  /// Records that `lora` has been merged at `strength`. If it is already listed with the opposite
  /// sign, the two strengths are summed, and the entry is removed if they cancel.
  void add(const model::DitLora& lora, double strength);

  /// Adds those LoRAs of `other` that are not listed yet.
  void include(const MergedAdapters& other);

  /// Writes the merged LoRAs and their base weights' hash to the `metadata` keys `prefix` +
  /// "merged_loras" and `prefix` + "merged_into". Writes nothing if no LoRA is merged and `base` is
  /// `kOwnBase`.
  void record_in(checkpoint::SafetensorsMetadata& metadata, const std::string& prefix = "") const;

  using Projection = std::array<double, 32>;

  /// The hash of the weight file into which the LoRAs were merged, `kOwnBase`, or empty if unknown.
  std::string base = kOwnBase;

 private:
  bool lists(const Projection& update) const;

  std::vector<Projection> updates_;
};

/// Whether two LoRAs have the same weight update B A, apart from rounding.
bool is_same_lora(const model::DitLora& a, const model::DitLora& b);

}  // namespace oasis::train

#pragma once

#include <array>
#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/model_folder.h"
#include "model/wan/dit_lora.h"

namespace oasis::train {

/// Tracks which LoRAs are merged into a DiT's weights, and which base weights they were merged
/// into. Unlike a hash of the weights, this description does not depend on how the merges were
/// rounded. Each LoRA is identified by a random projection of its weight update B A, so it is still
/// recognised after its file was renamed, rescaled or rounded.
class MergedAdapters {
 public:
  /// The value of `base` if the weight file is its own base: no LoRA was ever merged into it, or it
  /// was trained or averaged after the last merge.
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

  /// Returns whether the weights contain `lora` rather than `other`. It is used to tell a LoRA from
  /// its EMA, whose updates can be nearly proportional. The result is true if `lora` is merged at
  /// strength 1, or if a merged update is a multiple of the update of `lora` but not of `other`.
  bool contains_rather(const model::DitLora& lora, const model::DitLora& other) const;

  /// Whether both describe the same weights: the same LoRAs at the same strengths, merged into the
  /// same base. An unknown base matches any base.
  bool matches(const MergedAdapters& other) const;

  /// Records that `lora` has been merged at `strength`. If it is already listed with the opposite
  /// sign, the two strengths are summed, and the entry is removed if they cancel.
  void add(const model::DitLora& lora, double strength);

  /// Adds those LoRAs of `other` that are not listed yet.
  void include(const MergedAdapters& other);

  /// Stores the list of LoRAs and the base in safetensors `metadata`, under the keys `merged_loras`
  /// and `merged_into` after `prefix`. Both keys are left out if no LoRA is merged and the file is
  /// its own base.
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

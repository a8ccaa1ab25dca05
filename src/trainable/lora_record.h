#pragma once

#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/oasis/model_description.h"
#include "model/wan/dit_lora.h"
#include "trainable/merged_adapters.h"

// The metadata that a training run writes into its DiT and LoRA files, so that a later merge can
// tell which model the LoRA belongs to and what else the run changed.
//
// A LoRA's metadata, its "record", has a fingerprint of each other part of the model, such as
// "projector", "head map" or "timestep", from before and after the run. LoRAs of releases up to
// 0.12.0 have no record.
namespace oasis::train {

/// The prefix of the metadata keys with which OASIS describes a LoRA's training run.
inline const std::string kLoraRecord = "oasis.";
/// Metadata keys for two precisions: that of the frozen DiT while the LoRA was trained, and that in
/// which the run stored its final model.
inline const std::string kLoraTrainedIn = kLoraRecord + "trained_in";
inline const std::string kLoraStoredIn = kLoraRecord + "stored_in";
/// The metadata key for the licence of the model that the LoRA's run produced. Only an exported
/// LoRA has this key.
inline const std::string kLoraLicence = kLoraRecord + "licence";

/// Returns the metadata for the DiT file that a training run saves. It lists the LoRAs that were
/// already merged into `start`, the model that the run began from. `dit_learns` is false if the run
/// keeps the DiT frozen, or trains only a LoRA on it.
checkpoint::SafetensorsMetadata result_dit_metadata(const model::ModelFolder& start,
                                                    bool dit_learns);

/// Returns the LoRA metadata that describes `start`, the model that the run began from: its
/// precision, its DiT, and fingerprints of its other parts.
checkpoint::SafetensorsMetadata record_of_start(const model::ModelFolder& start,
                                                bool trains_in_bf16);

/// Writes fingerprints of the parts of `result`, the model that a run produced, into the LoRA
/// metadata `record`. They are computed from the raw weights if `raw` is set, and otherwise from
/// the weights that inference uses (the EMA, if there is one).
void record_result(checkpoint::SafetensorsMetadata& record, const model::ModelFolder& result,
                   const model::ModelDescription& about, bool raw);

/// Whether the LoRA's metadata describes the model that it was trained on. This is false for LoRAs
/// from other programs and from releases up to 0.12.0.
bool knows_start(const model::DitLora& lora);

/// Returns the DiT that `lora` was trained on, as a base weight file and the earlier LoRAs that
/// were merged into that file.
MergedAdapters start_dit_of(const model::DitLora& lora);

/// Returns the model parts other than the DiT, such as "projector", that the LoRA's training run
/// changed. The list is empty if the LoRA's metadata does not say.
std::vector<std::string> changed_parts(const model::DitLora& lora);

/// Returns the parts, such as "projector", in which `model` differs from the model that the LoRA's
/// training run produced. A part counts as equal if either its raw or its EMA weights match.
std::vector<std::string> missing_parts(const model::DitLora& lora, const model::ModelFolder& model);

}  // namespace oasis::train

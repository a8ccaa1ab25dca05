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
/// Metadata keys for the precision ("bf16" or "fp32") in which a LoRA was trained, and the
/// precision in which its run saved the final model.
inline const std::string kLoraTrainedIn = kLoraRecord + "trained_in";
inline const std::string kLoraStoredIn = kLoraRecord + "stored_in";
/// The metadata key under which an exported LoRA stores the licence of the fine-tuned model.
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

/// Adds a fingerprint (hash or value) of each non-DiT part of the trained model `result` to the
/// LoRA metadata `record`. With `raw`, the raw weights are hashed; otherwise the EMA weights are,
/// where they exist.
void record_result(checkpoint::SafetensorsMetadata& record, const model::ModelFolder& result,
                   const model::ModelDescription& about, bool raw);

/// Whether the LoRA's metadata describes the model that it was trained on. This is false for LoRAs
/// from other programs and from releases up to 0.12.0.
bool knows_start(const model::DitLora& lora);

/// Describes the DiT that `lora` was trained on: its base weights, and any LoRAs already merged
/// into them.
MergedAdapters start_dit_of(const model::DitLora& lora);

/// Returns the model parts other than the DiT, such as "projector", that the LoRA's training run
/// changed. The list is empty if the LoRA's metadata does not say.
std::vector<std::string> changed_parts(const model::DitLora& lora);

/// Compares `model` with the final model of the run that trained `lora`, and returns the non-DiT
/// parts that differ, such as "projector". A part counts as equal if its raw or its EMA weights
/// match.
std::vector<std::string> missing_parts(const model::DitLora& lora, const model::ModelFolder& model);

}  // namespace oasis::train

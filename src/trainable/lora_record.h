#pragma once

#include <string>
#include <vector>

#include "checkpoint/safetensors.h"
#include "model/oasis/model_description.h"
#include "model/wan/dit_lora.h"
#include "trainable/merged_adapters.h"

// What a run records about its start model in the metadata of its DiT and of its LoRA. The LoRA's
// record has a fingerprint of each other part of the model, such as "projector", "head map" or
// "timestep", from before and after the run. LoRAs of releases up to 0.12.0 have no record.
namespace oasis::train {

/// All entries of a LoRA's record begin with this prefix.
inline const std::string kLoraRecord = "oasis.";
/// The precision that the frozen weights had in training, and that in which the result is stored.
inline const std::string kLoraTrainedIn = kLoraRecord + "trained_in";
inline const std::string kLoraStoredIn = kLoraRecord + "stored_in";
/// The licence of the run's result. Only an exported LoRA has this entry.
inline const std::string kLoraLicence = kLoraRecord + "licence";

/// Returns the metadata for the DiT of a run's result, which lists the LoRAs of `start`.
/// `dit_learns` is false if the DiT is frozen, or gets only a LoRA.
checkpoint::SafetensorsMetadata result_dit_metadata(const model::ModelFolder& start,
                                                    bool dit_learns);

/// Returns the half of the record that describes the start model.
checkpoint::SafetensorsMetadata record_of_start(const model::ModelFolder& start,
                                                bool trains_in_bf16);

/// Sets the half that describes the result, from its `raw` weights or those that inference uses.
void record_result(checkpoint::SafetensorsMetadata& record, const model::ModelFolder& result,
                   const model::ModelDescription& about, bool raw);

/// Whether the LoRA's record describes its start model.
bool knows_start(const model::DitLora& lora);

/// Describes the DiT that the LoRA was trained on.
MergedAdapters start_dit_of(const model::DitLora& lora);

/// Returns the parts that the LoRA's run is known to have changed.
std::vector<std::string> changed_parts(const model::DitLora& lora);

/// Returns the parts of the run's result that `model` has neither as raw nor as EMA weights.
std::vector<std::string> missing_parts(const model::DitLora& lora, const model::ModelFolder& model);

}  // namespace oasis::train

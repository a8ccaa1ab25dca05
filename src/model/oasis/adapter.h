#pragma once

#include <memory>
#include <string>

#include "model/oasis/model_description.h"
#include "oasis/checkpoint/state_dict.h"
#include "oasis/model/adapter.h"

namespace oasis::model {

/// Returns `ModelDescription::adapter` as a document with the one section `adapter:`. Messages name
/// it as `source`.
config::ConfigNode adapter_document(const std::string& adapter, const std::string& source = {});

std::string adapter_name(const ModelDescription& about);

/// Builds the adapter of the section `adapter:` of `root`, in evaluation mode. If `about` has an
/// adapter already, the section may only repeat its values. Afterwards `about.adapter` holds all
/// values that the factory has read. Throws `oasis::Error` (usage) for an unregistered name.
std::shared_ptr<Adapter> make_adapter(const config::ConfigNode& root, ModelDescription& about,
                                      c10::Device device);

/// The parameters and buffers, as `adapter.safetensors` holds them.
checkpoint::StateDict adapter_state(const Adapter& adapter);
void load_adapter_state(const Adapter& adapter, const checkpoint::StateDict& state,
                        const std::string& source);

/// Returns the result of a hook in the dtype of its `input`. Throws `oasis::Error` for another
/// shape or device.
at::Tensor checked_result(const char* hook, const at::Tensor& result, const at::Tensor& input);

/// Throws `oasis::Error` (usage) if the model has an adapter, which `action` would lose.
void refuse_adapter(const ModelFolder& model, const std::string& action);

}  // namespace oasis::model

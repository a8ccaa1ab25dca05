#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "model/oasis/model_description.h"
#include "oasis/checkpoint/state_dict.h"
#include "oasis/model/adapter.h"

namespace oasis::model {

/// Returns `ModelDescription::adapter` as a document with the one section `adapter:`. Messages name
/// it as `source`.
config::ConfigNode adapter_document(const std::string& adapter, const std::string& source = {});

std::string adapter_name(const ModelDescription& about);
bool is_registered_adapter(const std::string& name);
/// The names of the adapters of which an instance exists in this process.
std::set<std::string> adapters_in_use();

/// Builds the adapter of the section `adapter:` of `root`, in evaluation mode. If `about` has an
/// adapter already, its values are the defaults. Afterwards `about.adapter` holds all values that
/// the factory has read. Throws `oasis::Error` (usage) for an unregistered name, or for another
/// name than that of `about`.
std::shared_ptr<Adapter> make_adapter(const config::ConfigNode& root, ModelDescription& about,
                                      c10::Device device);

/// The parameters and buffers, as `adapter.safetensors` holds them.
checkpoint::StateDict adapter_state(const Adapter& adapter);
void load_adapter_state(const Adapter& adapter, const checkpoint::StateDict& state,
                        const std::string& source);

/// Where a hook runs, for messages.
struct HookPlace {
  const std::string& adapter;  ///< `ModelDescription::adapter`
  const char* hook;
  std::optional<std::int64_t> block = {};
};

/// Runs a hook whose first argument is `input`. Returns its result in the dtype of `input`, as a
/// tensor that later layers cannot overwrite while the adapter keeps it. Throws `oasis::Error` for
/// another shape or device, and adds `place` to the hook's own errors.
at::Tensor run_hook(const HookPlace& place, const at::Tensor& input,
                    const std::function<at::Tensor()>& hook);

/// Throws `oasis::Error` (usage) if the model has an adapter, which `action` would lose.
void refuse_adapter(const ModelFolder& model, const std::string& action);

}  // namespace oasis::model

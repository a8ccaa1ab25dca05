#include <fmt/format.h>

#include "catalogue/saved_runs.h"
#include "checkpoint/state_dict.h"
#include "model/model_files.h"
#include "model/oasis/adapter.h"
#include "oasis/core/error.h"
#include "train/config/sections.h"
#include "train/run/failure_of.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

/// Throws if this run's adapter settings give the adapter other tensor shapes than the adapter
/// weights in the start model have.
void require_fit_to_start(const TrainConfig& config) {
  const std::string changes = adapter_changes_since_start(config);
  if (changes.empty()) return;
  const auto own = adapter_state(*config.adapter_needs.instance);
  const auto stored = read_weights(catalogue::folder_at(config.start), "adapter.safetensors");
  const std::string misfit = failure_of([&] {
    checkpoint::require_fit({own.begin(), own.end()}, stored, config.start.string());
  });
  if (misfit.empty()) return;
  throw Error(ExitCode::usage,
              fmt::format("the adapter's new settings ({}) change its shapes: restore "
                          "them, or choose another start. {}",
                          changes, misfit));
}

void count_adapter_tensors(TrainConfig& config) {
  AdapterNeeds& needs = config.adapter_needs;
  for (const at::Tensor& parameter : needs.instance->parameters()) {
    if (parameter.requires_grad() && config.parts != TrainedParts::decoder) {
      needs.trained_parameters += parameter.numel();
    } else {
      config.needs.frozen_bytes += parameter.numel() * parameter.element_size();
    }
  }
  for (const at::Tensor& buffer : needs.instance->buffers()) {
    needs.buffer_bytes += buffer.numel() * buffer.element_size();
  }
}

}  // namespace

config::Settings adapter_settings(const std::string& adapter) {
  const config::ConfigNode document = model::adapter_document(adapter);
  document.record_all();
  return document.recorded();
}

std::string adapter_changes_since_start(const TrainConfig& config) {
  if (config.adapter.empty() || describe_start(config).adapter.empty()) return {};
  return describe(
      changes(adapter_settings(describe_start(config).adapter), adapter_settings(config.adapter)));
}

bool start_has_adapter(const TrainConfig& config) {
  return model_has(config.start, "adapter.safetensors") && !describe_start(config).adapter.empty();
}

void configure_adapter(const config::ConfigNode& root, TrainConfig& config) {
  AdapterNeeds& needs = config.adapter_needs;
  if (start_has_adapter(config) || root.has("adapter")) {
    model::ModelDescription about = describe_start(config);
    needs.instance = make_adapter(root, about, at::kCPU);
    config.adapter = about.adapter;
    for (const auto& [key, value] : adapter_settings(config.adapter)) config.settings[key] = value;
    require_fit_to_start(config);
    count_adapter_tensors(config);
  }
  if (config.parts == TrainedParts::adapter && needs.trained_parameters == 0) {
    root.child("train").fail("parts",
                             "train.parts: adapter needs an adapter with parameters: set "
                             "adapter.name, and pass its layers to register_module");
  }
}

}  // namespace oasis::train

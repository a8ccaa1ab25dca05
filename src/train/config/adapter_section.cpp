#include "catalogue/saved_runs.h"
#include "model/oasis/adapter.h"
#include "train/config/sections.h"
#include "train/start_model.h"

namespace oasis::train {

void configure_adapter(const config::ConfigNode& root, TrainConfig& config) {
  const bool is_stored = !config.start.empty() && model_has(config.start, "adapter.safetensors") &&
                         !describe_start(config).adapter.empty();
  if (is_stored && config.pretrain != Pretraining::off) {
    model::refuse_adapter(catalogue::folder_at(config.start), "pretraining");
  }
  AdapterNeeds& needs = config.adapter_needs;
  if (config.trains_oasis() && (is_stored || root.has("adapter"))) {
    model::ModelDescription about = describe_start(config);
    needs.instance = make_adapter(root, about, at::kCPU);
    config.adapter = about.adapter;
    for (const auto& [name, tensor] : adapter_state(*needs.instance)) {
      if (tensor.requires_grad() && config.parts != TrainedParts::decoder) {
        needs.trained_parameters += tensor.numel();
      } else {
        needs.buffer_bytes += tensor.numel() * tensor.element_size();
      }
    }
  }
  if (config.parts == TrainedParts::adapter && needs.trained_parameters == 0) {
    root.child("train").fail(
        "parts", "train.parts: adapter needs an adapter with parameters: set adapter.name");
  }
}

}  // namespace oasis::train

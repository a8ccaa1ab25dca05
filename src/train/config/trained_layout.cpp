#include <ATen/core/Tensor.h>

#include "model/oasis/model_description.h"
#include "model/wan/dit_keys.h"
#include "oasis/model/adapter.h"
#include "train/config/sections.h"
#include "train/models/discriminator.h"
#include "train/start_model.h"

namespace oasis::train {

nn::NamedTensors trained_layout(const TrainConfig& config) {
  nn::NamedTensors layout;
  const auto add = [&layout](const std::string& prefix, const nn::NamedTensors& tensors) {
    for (const auto& [name, tensor] : tensors) layout.emplace_back(prefix + name, tensor);
  };
  const model::ModelDescription about = describe_start(config, config);
  if (trains_dit(config.parts)) {
    if (config.projector_learns && !about.encodes_lq) add("projector.", projector_layout(about));
    const nn::NamedTensors dit = model::dit_targets(about.dit);
    config.lora ? add("lora.", lora_layout(dit, *config.lora)) : add("dit.", dit);
  }
  if (trains_decoder(config.parts)) {
    add("decoder.", about.decoder->make(at::TensorOptions(c10::kMeta))->parameters());
  }
  const auto& adapter = config.adapter_needs.instance;
  if (adapter && config.parts != TrainedParts::decoder) {
    nn::NamedTensors own = adapter->named_parameters().pairs();
    std::erase_if(own, [](const auto& item) { return !item.second.requires_grad(); });
    add("adapter.", own);
  }
  if (config.loss.adversarial > 0) add("", Discriminator(/*channels=*/1, c10::kCPU).parameters());
  return layout;
}

}  // namespace oasis::train

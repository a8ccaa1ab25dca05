#include "model/oasis/model_cost.h"

#include <exception>
#include <functional>

#include "model/oasis/adapter.h"
#include "model/oasis/adapter_summary.h"
#include "model/oasis/flop_count.h"
#include "model/wan/wan_dit_config.h"
#include "oasis/core/error.h"

namespace oasis::model {
namespace {

std::int64_t count_values(const nn::NamedTensors& tensors) {
  std::int64_t count = 0;
  for (const auto& item : tensors) count += item.second.numel();
  return count;
}

std::int64_t parameters_without_adapter(const ModelDescription& about) {
  const at::TensorOptions only_shapes(c10::kMeta);
  const std::int64_t decoder = count_values(about.decoder->make(only_shapes)->parameters());
  if (!about.decoder->uses_latent()) return decoder;
  const std::int64_t before_dit =
      about.encodes_lq
          ? count_values(about.decoder->make_encoder(about.vae, only_shapes)->parameters())
          : count_values(projector_layout(about));
  return before_dit + parameter_count(about.dit) + decoder;
}

double macs_without_adapter(const ModelDescription& about) {
  const LatentSize latent = latent_of(kCostClip.frames, kCostClip.height, kCostClip.width);
  if (!about.decoder->uses_latent()) return about.decoder->macs(latent);
  if (about.encodes_lq) throw Error("the operations of a VAE encoder are not counted");
  const StageMacs macs = stage_macs(about, latent);
  return macs.project + macs.dit.total() + macs.decode;
}

/// Returns what `count` has found before it fails. A user's adapter or attention pattern may fail
/// here and still work on the test set.
ModelCost cost_as_far_as_known(const std::function<void(ModelCost&)>& count) {
  ModelCost cost{std::nullopt, std::nullopt};
  try {
    count(cost);
  } catch (const std::exception& error) {
    const std::string text = error.what();
    cost.problem = text.substr(0, text.find('\n'));
  }
  return cost;
}

}  // namespace

ModelCost count_base_cost(const ModelDescription& about) {
  return cost_as_far_as_known([&about](ModelCost& cost) {
    cost.parameters = parameters_without_adapter(about);
    cost.macs = macs_without_adapter(about);
  });
}

ModelCost count_adapter_cost(const ModelDescription& about, c10::Device device) {
  if (about.adapter.empty() || !about.decoder->uses_latent()) return {};
  return cost_as_far_as_known([&](ModelCost& cost) {
    AdapterProbe probe(about, device);
    probe.use([&](Adapter& adapter) {
      std::int64_t parameters = 0;
      for (const at::Tensor& parameter : adapter.parameters()) parameters += parameter.numel();
      cost.parameters = parameters;
      auto* countable = dynamic_cast<CountableAdapter*>(&adapter);
      if (countable == nullptr) throw Error("the operations of a C++ adapter are not counted");
      const HookCost hooks = countable->count_hooks(about, kCostClip);
      cost.parameters = parameters + hooks.other_parameters;
      if (!hooks.problem.empty()) throw Error(hooks.problem);
      cost.macs = hooks.macs;
    });
  });
}

}  // namespace oasis::model

#include "model/oasis/model_cost.h"

#include <exception>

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

double macs_of_adapter(AdapterProbe& probe, const ModelDescription& about, c10::Device device) {
  double macs = 0;
  probe.use([&](Adapter& adapter) {
    auto* countable = dynamic_cast<CountableAdapter*>(&adapter);
    if (countable == nullptr) throw Error("the operations of a C++ adapter are not counted");
    // Counting would ruin layers that the adapter in use has too.
    if (probe.shares_tensors_with(AdapterProbe(about, device))) {
      throw Error("the instances of its adapter share layers: build new ones for each");
    }
    macs = countable->count_macs(about, kCostClip);
  });
  return macs;
}

}  // namespace

ModelCost count_cost(const ModelDescription& about, c10::Device device) {
  ModelCost cost;
  try {
    std::int64_t parameters = parameters_without_adapter(about);
    std::optional<AdapterProbe> probe;
    if (!about.adapter.empty() && about.decoder->uses_latent()) {
      probe.emplace(about, device).use([&parameters](const Adapter& adapter) {
        for (const at::Tensor& parameter : adapter.parameters()) parameters += parameter.numel();
      });
    }
    cost.parameters = parameters;
    const double macs = macs_without_adapter(about);
    cost.macs = macs + (probe ? macs_of_adapter(*probe, about, device) : 0);
  } catch (const std::exception& error) {
    // A user's adapter or attention pattern may fail here and still work on the test set.
    const std::string text = error.what();
    cost.problem = text.substr(0, text.find('\n'));
  }
  return cost;
}

}  // namespace oasis::model

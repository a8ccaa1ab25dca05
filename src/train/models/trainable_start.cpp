#include "train/models/trainable_start.h"

#include <ATen/Functions.h>

#include "catalogue/saved_runs.h"
#include "train/models/discriminator.h"
#include "train/models/trainable_model.h"
#include "train/parameter_groups.h"
#include "train/start_model.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {

void require_trainable_start(TrainConfig config, int world) {
  const model::ModelDescription about = describe_start(config, config);
  const bool routes = config.head_map == "start";
  config.head_map = resolve_head_map(config, about, config.output);
  // Check with global attention in place of a head map (each head's attention pattern) that the run
  // may compute only later. A computed map always fits the model.
  if (routes && !is_named_head_map(config.head_map)) config.head_map = "all_global";
  const ModelInTraining built = make_trainable_model(config, at::kMeta);
  if (config.loss.projected_target && config.needs_target_latent() &&
      about.projector == model::ProjectorMode::native_2x) {
    // A native_2x projector cannot produce the target latent that the loss needs. Call it on a
    // dummy clip to raise its error now, before training starts.
    dynamic_cast<TrainableOasis&>(*built.model).target_latent(at::empty({1, 3, 1, 16, 16}));
  }
  const model::ModelFolder start = catalogue::folder_at(config.start);
  if (config.projector_init.ridge && !about.encodes_lq && !model::projector_is_fit(start)) {
    model::load_encoder(start, about, {at::kMeta});
  }
  // Skip the optimizer checks if the user supplies losses, whose parameters do not exist yet.
  if (config.supplied.losses) return;
  AdamW::Parameters parameters = built.model->trained();
  const std::size_t of_model = parameters.size();
  if (config.loss.adversarial > 0) {
    const Discriminator critic(config.loss.discriminator, at::kCPU);
    parameters.insert(parameters.end(), critic.parameters().begin(), critic.parameters().end());
  }
  require_shardable(assign_update_rules(parameters, config.optimizer, parameters.size() - of_model),
                    world);
}

}  // namespace oasis::train

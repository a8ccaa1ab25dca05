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
  // The run may compute its head map (the attention pattern of each head) later, so the file may
  // not exist yet. Such a map always fits the model, so check with global attention instead.
  if (routes && !is_named_head_map(config.head_map)) config.head_map = "all_global";
  const ModelInTraining built = make_trainable_model(config, at::kMeta);
  if (config.loss.projected_target && config.needs_target_latent() &&
      about.projector == model::ProjectorMode::native_2x) {
    // This projector cannot encode HQ frames as a target. Call it anyway, so that it throws its own
    // error message.
    dynamic_cast<TrainableOasis&>(*built.model).target_latent(at::empty({1, 3, 1, 16, 16}));
  }
  const model::ModelFolder start = catalogue::folder_at(config.start);
  if (config.projector_init.ridge && !about.encodes_lq && !model::projector_is_fit(start)) {
    model::load_encoder(start, about, {at::kMeta});
  }
  // The checks below need all parameters, and those of a user's losses are not built yet.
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

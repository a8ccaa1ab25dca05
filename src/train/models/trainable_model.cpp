#include "train/models/trainable_model.h"

#include "oasis/core/device.h"
#include "train/models/pretraining.h"

namespace oasis::train {

std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config,
                                                     c10::Device device) {
  if (config.pretrain != Pretraining::off) {
    return make_pretrained_part(config.pretrain, config.start,
                                {device, parse_precision(config.precision, device)},
                                config.latent_noise);
  }
  if (config.loss.projected_target) return make_upscaler(config, device, LatentTarget::projector);
  return make_upscaler(config, device,
                       config.loss.latent > 0 ? LatentTarget::encoder : LatentTarget::none);
}

}  // namespace oasis::train

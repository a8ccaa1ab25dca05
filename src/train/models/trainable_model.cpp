#include "train/models/trainable_model.h"

#include <fmt/format.h>

#include "catalogue/saved_runs.h"
#include "core/precision.h"
#include "model/oasis/model_description.h"
#include "oasis/core/error.h"
#include "train/models/pretraining.h"

namespace oasis::train {
namespace {

void require_framewise_decoder(const TrainConfig& config, const model::ModelFolder& start) {
  const auto decoder = model::read_model_description(start).decoder;
  const auto without_weights = decoder->make(at::TensorOptions(c10::kMeta));
  if (dynamic_cast<const model::FramewiseDecoder*>(without_weights.get()) != nullptr) return;
  throw Error(ExitCode::usage,
              fmt::format("{} needs a rescaler, whose latent stands for frames, but {} has a {} "
                          "decoder: remove the key",
                          config.decoded_frames > 0 ? "train.decoded_frames" : "loss.equivariance",
                          config.start.string(), decoder->kind()));
}

}  // namespace

std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config,
                                                     c10::Device device) {
  const model::ModelFolder start = config.start.empty()
                                       ? model::ModelFolder::without_files("realesrgan")
                                       : catalogue::model_at(config.start);
  if (config.pretrain != Pretraining::off) {
    return make_pretrained_part(config.pretrain, start,
                                {device, precision_from(config.precision, device)},
                                config.latent_noise);
  }
  if (config.needs_framewise_decoder()) require_framewise_decoder(config, start);
  if (config.loss.projected_target) {
    return make_upscaler(config, start, device, LatentTarget::projector);
  }
  return make_upscaler(config, start, device,
                       config.loss.latent > 0 ? LatentTarget::encoder : LatentTarget::none);
}

}  // namespace oasis::train

#include "train/models/trainable_model.h"

#include "oasis/checkpoint/safetensors.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "train/models/pretraining.h"
#include "train/models/trainable_compact.h"
#include "train/models/trainable_oasis.h"

namespace oasis::train {

TrainableModel::Prediction TrainableModel::predict_for_loss(const at::Tensor& lq,
                                                            const at::Tensor& /*hq*/,
                                                            const at::Tensor& condition,
                                                            bool /*with_latent*/) {
  return {forward(lq, condition), {}};
}

at::Tensor TrainableModel::decode_latent(const at::Tensor& /*latent*/,
                                         const at::Tensor& /*lq*/) const {
  throw Error(ExitCode::usage, "distil needs a model with a latent decoder: remove the key");
}

void TrainableModel::save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
                          const checkpoint::StateDict& ema, const std::string& provenance) const {
  const checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}, {"provenance", provenance}};
  std::filesystem::create_directories(folder);
  checkpoint::write_safetensors(folder / "weights.safetensors", master, metadata);
  if (!ema.empty())
    checkpoint::write_safetensors(folder / "weights_ema.safetensors", ema, metadata);
}

std::unique_ptr<TrainableModel> make_trainable_model(const TrainConfig& config,
                                                     c10::Device device) {
  const auto precision = parse_precision(config.precision, device);
  if (config.network) {
    return std::make_unique<TrainableCompact>(config.start, *config.network, config.seed, device,
                                              precision, config.scale);
  }
  if (config.pretrain != Pretraining::off) {
    return make_pretrained_part(config.pretrain, config.start, {device, precision},
                                config.latent_noise);
  }
  auto model = std::make_unique<TrainableOasis>(config.start, config.parts, config.needs_encoder(),
                                                device, precision);
  if (config.encodes_lq) model->encode_lq();
  if (config.loss.projected_target) model->use_projected_target();
  if (!config.projector_learns) model->freeze("projector");
  if (config.lora) model->add_lora(*config.lora, config.seed);
  model->use_head_map(config.head_map);
  return model;
}

}  // namespace oasis::train

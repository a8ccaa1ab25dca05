#include "oasis/train/trainable_model.h"
#include "oasis/checkpoint/safetensors.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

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

void TrainableModel::apply_memory_savings(const MemorySavings& savings) {
  if (!savings.checkpoint_dit) return;
  log::warn("this model ignores train.recompute: override TrainableModel::apply_memory_savings");
}

void TrainableModel::save(const std::filesystem::path& folder, const checkpoint::StateDict& master,
                          const checkpoint::StateDict& ema, const std::string& provenance) const {
  const checkpoint::SafetensorsMetadata metadata = {{"format", "pt"}, {"provenance", provenance}};
  std::filesystem::create_directories(folder);
  checkpoint::write_safetensors(folder / "weights.safetensors", master, metadata);
  if (!ema.empty())
    checkpoint::write_safetensors(folder / "weights_ema.safetensors", ema, metadata);
}

}  // namespace oasis::train

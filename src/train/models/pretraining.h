#pragma once

#include <filesystem>
#include <memory>
#include <optional>

#include "oasis/model/clip_model.h"
#include "oasis/train/trainable_model.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns a model that trains one `part` (the autoencoder, the decoder or the DiT) of the base
/// model in `folder`, on HQ clips alone. Its noise comes from LibTorch's default generator. Saving
/// it writes a copy of the folder with the part's new weights (their EMA, if one is kept). That
/// copy is marked as untrained, since it cannot upscale yet. Throws `oasis::Error` (usage) if the
/// base model's decoder is of a kind that `part` cannot pretrain.
std::unique_ptr<TrainableModel> make_pretrained_part(Pretraining part,
                                                     const model::ModelFolder& folder,
                                                     const model::LoadOptions& options,
                                                     std::optional<double> latent_noise = {});

}  // namespace oasis::train

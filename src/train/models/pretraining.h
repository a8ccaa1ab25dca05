#pragma once

#include <filesystem>
#include <memory>
#include <optional>

#include "oasis/model/clip_model.h"
#include "oasis/train/trainable_model.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns a model for pretraining one `part` (autoencoder, decoder or DiT) of the model in
/// `folder` on HQ clips. Its noise comes from LibTorch's default generator. Saving it writes a copy
/// of `folder` with the part's new weights (the EMA, if any), marked as not yet trained to upscale.
/// Throws `oasis::Error` (usage) if `part` includes a decoder that cannot be pretrained.
std::unique_ptr<TrainableModel> make_pretrained_part(Pretraining part,
                                                     const model::ModelFolder& folder,
                                                     const model::LoadOptions& options,
                                                     std::optional<double> latent_noise = {});

}  // namespace oasis::train

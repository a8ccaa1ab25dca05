#pragma once

#include <filesystem>
#include <memory>
#include <optional>

#include "oasis/model/clip_model.h"
#include "oasis/train/trainable_model.h"
#include "train/train_config.h"

namespace oasis::train {

/// Returns one part of the base model in `folder`, for `Trainer` to pretrain on HQ clips alone. It
/// draws its noise from LibTorch's default generator. The saved model is a copy of the folder with
/// the part's new weights (their EMA, if one is kept), and is marked as untrained, since it cannot
/// upscale yet. Throws `oasis::Error` (usage) if the folder has no such part.
std::unique_ptr<TrainableModel> make_pretrained_part(Pretraining part,
                                                     const model::ModelFolder& folder,
                                                     const model::LoadOptions& options,
                                                     std::optional<double> latent_noise = {});

}  // namespace oasis::train

#pragma once

#include <memory>

#include "model/model_folder.h"
#include "model/oasis/network_loads.h"
#include "oasis/model/clip_model.h"
#include "oasis/train/trainer.h"
#include "train/models/trainable_model.h"

namespace oasis::train {

/// Builds `extensions.model` with the seed and the `custom:` values of the run that wrote `folder`,
/// and loads its EMA weights, if it has any. Throws `oasis::Error` if the weights do not fit.
std::unique_ptr<model::ClipModel> open_custom_upscaler(const Extensions& extensions,
                                                       const model::ModelFolder& folder,
                                                       const model::LoadOptions& options);

/// Returns a function that makes upscalers of a model in training, which must outlive them.
/// `observed` has the networks that the model's factory loaded, and is left without them.
MakeUpscaler borrow_as_upscaler(TrainableModel& model, model::NetworkLoads& observed,
                                c10::Device device);

}  // namespace oasis::train

#pragma once

#include <memory>

#include "model/model_folder.h"
#include "model/oasis/network_loads.h"
#include "oasis/model/clip_model.h"
#include "oasis/train/trainer.h"
#include "train/models/trainable_model.h"

namespace oasis::train {

/// Loads a trained custom model for inference. Builds `extensions.model` with the seed and the
/// `custom:` settings stored in `folder`, and loads the folder's weights, preferring the EMA.
/// Throws `oasis::Error` if the weights do not fit the model.
std::unique_ptr<model::ClipModel> open_custom_upscaler(const Extensions& extensions,
                                                       const model::ModelFolder& folder,
                                                       const model::LoadOptions& options);

/// Returns a factory of upscalers that run the user's custom `model` without copying it, so `model`
/// must outlive them. `observed` lists the OASIS networks that `model` loaded when it was built;
/// its entries are moved from.
MakeUpscaler borrow_as_upscaler(TrainableModel& model, model::NetworkLoads& observed,
                                c10::Device device);

}  // namespace oasis::train

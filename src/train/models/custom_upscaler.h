#pragma once

#include <memory>

#include "model/model_folder.h"
#include "oasis/model/clip_model.h"
#include "oasis/train/trainer.h"

namespace oasis::train {

/// Builds `extensions.model` with the seed and the `custom:` values of the run that wrote `folder`,
/// and loads its EMA weights, if it has any. Throws `oasis::Error` if the weights do not fit.
std::unique_ptr<model::ClipModel> open_custom_upscaler(const Extensions& extensions,
                                                       const model::ModelFolder& folder,
                                                       const model::LoadOptions& options);

}  // namespace oasis::train

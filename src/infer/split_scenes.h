#pragma once

#include <memory>

#include "infer/scene_driver.h"

namespace oasis::infer {

/// `drive_scenes` for a model that splits (`LatentModel::split`); null for any other. Tiles and
/// chunks are blended at the input size, so a frame that two chunks share is decoded only once.
std::unique_ptr<SceneDriver> drive_split_model(model::ClipModel& model,
                                               const SceneSettings& settings,
                                               const ModelPlan& plan);

}  // namespace oasis::infer

#pragma once

#include <memory>

#include "infer/memory/model_plans.h"

namespace oasis::infer {

/// Runs a model on scenes exactly as `plan` says: streaming, in cross-faded chunks, or frame by
/// frame. Throws `oasis::Error` (usage) if the plan or the settings do not suit the model.
std::unique_ptr<SceneModel> drive_scenes(model::ClipModel& model, const SceneSettings& settings,
                                         const ModelPlan& plan);

}  // namespace oasis::infer

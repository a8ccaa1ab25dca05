#pragma once

#include <memory>

#include "oasis/model/clip_model.h"
#include "oasis/model/scene_model.h"
#include "oasis/model/tile_plan.h"

namespace oasis::infer {

using model::ModelWork;
using model::Scene;
using model::SceneModel;
using model::SceneSettings;
using model::Size;
using model::TileSettings;

/// Runs a model on scenes: in its own way if it has one (`ClipModel::scenes`). Frames of models
/// that see each by itself (`frames_alone`) are upscaled one by one and held still by `Stabiliser`;
/// others get chunks that are cross-faded where they overlap. `model` must live as long as the
/// result. Throws `oasis::Error` (usage) if the settings do not suit the model.
std::unique_ptr<SceneModel> make_scene_model(model::ClipModel& model,
                                             const SceneSettings& settings);

}  // namespace oasis::infer

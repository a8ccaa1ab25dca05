#pragma once

#include <memory>
#include <optional>

#include "infer/memory/memory_plan.h"

namespace oasis::infer {

/// Returns a `SceneModel` that runs a chain of models under a memory plan: `plan` for frames of
/// size `request.frame`, otherwise a plan computed once the frame size is known. If a model or the
/// receiver of its frames still runs out of memory, the unfinished frames are retried with a
/// smaller plan.
///
/// The models must outlive the result. Throws `oasis::Error` (usage) if the settings do not suit
/// them; `push` throws what `plan_memory` throws.
std::unique_ptr<SceneModel> make_planned_scenes(const ModelChain& models,
                                                const SceneSettings& settings,
                                                const PlanRequest& request,
                                                std::optional<MemoryPlan> plan);

/// Like `make_planned_scenes`, but within `settings.tiles.memory_budget` and without shortening
/// `settings.chunk`.
std::unique_ptr<SceneModel> make_budgeted_scenes(const ModelChain& models,
                                                 const SceneSettings& settings);

}  // namespace oasis::infer

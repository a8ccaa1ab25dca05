#pragma once

#include <memory>
#include <optional>

#include "infer/memory/memory_plan.h"

namespace oasis::infer {

/// Runs a chain of models by a memory plan: by `plan` for frames of `request.frame`, and otherwise
/// by one that is made when their size is known. If memory runs out all the same, in a model or in
/// the receiver of its frames, the unfinished frames are upscaled again by a smaller plan.
///
/// The models must outlive the result. Throws `oasis::Error` (usage) if the settings do not suit
/// them; `push` throws what `plan_memory` throws.
std::unique_ptr<SceneModel> make_planned_scenes(const ModelChain& models,
                                                const SceneSettings& settings,
                                                const PlanRequest& request,
                                                std::optional<MemoryPlan> plan);

/// The same within `settings.tiles.memory_budget`, with the chunk of `settings`.
std::unique_ptr<SceneModel> make_budgeted_scenes(const ModelChain& models,
                                                 const SceneSettings& settings);

}  // namespace oasis::infer

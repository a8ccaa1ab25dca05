#pragma once

#include <functional>
#include <memory>

#include "infer/memory/memory_plan.h"

namespace oasis::infer {

/// Asked before the first frame, and again after memory has run out.
using BudgetSource = std::function<MemoryBudget()>;

/// Runs a chain of models by a memory plan, which is made when the size of the frames is known
/// (`request.frame` is ignored). If memory runs out all the same, in a model or in the receiver of
/// its frames, the unfinished frames are upscaled again by a smaller plan.
///
/// The models must outlive the result. Throws `oasis::Error` (usage) if the settings do not suit
/// them; `push` throws what `plan_memory` throws.
std::unique_ptr<SceneModel> make_planned_scenes(const ModelChain& models,
                                                const SceneSettings& settings,
                                                const PlanRequest& request, BudgetSource budget);

/// The same within the memory that is free.
std::unique_ptr<SceneModel> make_planned_scenes(const ModelChain& models,
                                                const SceneSettings& settings,
                                                const PlanRequest& request = {});

/// The same within `settings.tiles.memory_budget`, with the chunk of `settings`.
std::unique_ptr<SceneModel> make_budgeted_scenes(const ModelChain& models,
                                                 const SceneSettings& settings);

}  // namespace oasis::infer

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "infer/memory/memory_budget.h"
#include "infer/memory/model_plans.h"

/// The memory planner of inference. For every model family it chooses the chunk length, the tiles
/// and what waits in host RAM, such that the work is least and everything fits (docs/memory.md).
namespace oasis::infer {

/// One loaded model, or A and B of `--model A+B`.
using ModelChain = std::vector<model::ClipModel*>;

struct PlanRequest {
  Size frame = {};          ///< of the source
  Size output = {};         ///< of the frames that are queued for the encoder; 0: none are
  std::int64_t frames = 0;  ///< of the video, at most; 0: unknown
  bool hdr = false;
  bool keep_chunk = false;     ///< otherwise `SceneSettings::chunk` is an upper limit
  std::string recorded = {};   ///< `MemoryPlan::record` of a job that is resumed or split
  bool quiet = false;          ///< the plan is not logged
  std::int64_t yuv_bytes = 0;  ///< of an output frame that is queued as YUV; 0: it is RGB
};

struct MemoryPlan {
  std::vector<ModelPlan> models;  ///< one for each model of the chain
  MemoryNeed need;
  MemoryBudget budget;
  std::string layout;      ///< "33 frames at a time in 4 tiles of 1744x992"
  bool shortened = false;  ///< a chunk is shorter than the settings say

  /// One line for a journal: "33/8/436x248/device".
  std::string record() const;
};

/// The plan of least work that fits `budget`. The recorded plan and a requested tile are kept if
/// they fit; otherwise a warning says what replaces them. Throws `oasis::Error` (out_of_memory),
/// with advice, if nothing fits.
MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request, const MemoryBudget& budget);

/// The same for what is free now.
MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request);

/// What to try after `failed` has run out of memory; nothing if no plan is smaller.
std::optional<MemoryPlan> smaller_plan(const ModelChain& models, const SceneSettings& settings,
                                       const PlanRequest& request, const MemoryBudget& budget,
                                       const MemoryPlan& failed);

/// The layout, the planned bytes, and apart from them the margin.
std::string describe(const MemoryPlan& plan);

/// Whether users want to see the plan: on a GPU, or if memory has shaped it.
bool is_notable(const MemoryPlan& plan);

/// `measure_budget` for the devices of all copies of the models.
MemoryBudget measure_budget_of(const ModelChain& models);

/// The settings with which model `index` of a chain runs.
SceneSettings settings_in_chain(const ModelChain& models, std::size_t index,
                                SceneSettings settings);

}  // namespace oasis::infer

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "infer/memory/memory_budget.h"
#include "infer/memory/model_plans.h"

/// The memory planner of inference. For every model family it chooses the chunk length, the tiles
/// and what is offloaded to host RAM, so that everything fits with the least work (docs/memory.md).
namespace oasis::infer {

/// One loaded model, or A and B of `--model A+B`.
using ModelChain = std::vector<model::ClipModel*>;

struct PlanRequest {
  Size frame = {};          ///< the size of the source frames
  Size output = {};         ///< the size of frames queued for the encoder; 0: none are queued
  std::int64_t frames = 0;  ///< an upper bound on the video's frame count; 0: unknown
  bool hdr = false;
  bool keep_chunk = false;     ///< if false, the plan may shorten `SceneSettings::chunk`
  std::string recorded = {};   ///< `MemoryPlan::record` of a job that is resumed or split
  bool quiet = false;          ///< the plan is not logged
  std::int64_t yuv_bytes = 0;  ///< size of an output frame queued as YUV; 0: it is queued as RGB
  /// If set, plans use this in place of the free memory, and running out of memory is an error
  /// instead of a reason for a smaller plan. The output then cannot depend on other programs.
  std::optional<MemoryBudget> fixed_budget = {};
};

struct MemoryPlan {
  std::vector<ModelPlan> models;  ///< one for each model of the chain
  MemoryNeed need;
  MemoryBudget budget;
  std::string layout;      ///< for messages: "33 frames at a time in 4 tiles of 1744x992"
  bool shortened = false;  ///< a chunk is shorter than the settings say

  /// Returns the plan as one line for the resume journal, such as "33/8/436x248/device".
  std::string record() const;
};

/// The plan of least work that fits `budget`. The recorded plan and a requested tile are kept if
/// they fit; otherwise a warning says what replaces them. Throws `oasis::Error` (out_of_memory),
/// with advice, if nothing fits.
MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request, const MemoryBudget& budget);

/// Like the overload above, with the memory that is currently free as the budget.
MemoryPlan plan_memory(const ModelChain& models, const SceneSettings& settings,
                       const PlanRequest& request);

/// Returns the plan to try after `failed` has run out of memory; nullopt if no plan is smaller.
std::optional<MemoryPlan> smaller_plan(const ModelChain& models, const SceneSettings& settings,
                                       const PlanRequest& request, const MemoryBudget& budget,
                                       const MemoryPlan& failed);

/// Describes a plan for the log: its layout, its planned memory and, separately, the margin.
std::string describe(const MemoryPlan& plan);

/// Whether the plan is worth logging: it is for a GPU, or it tiles, offloads or shortens chunks.
bool is_notable(const MemoryPlan& plan);

/// `measure_budget` for the devices of all copies of the models.
MemoryBudget measure_budget_of(const ModelChain& models);

/// The settings with which model `index` of a chain runs.
SceneSettings settings_in_chain(const ModelChain& models, std::size_t index,
                                SceneSettings settings);

}  // namespace oasis::infer

#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "infer/run/models.h"
#include "model/oasis/model_cost.h"
#include "oasis/eval/results.h"

// Finds the costs that the results of a test set store beside its scores.
namespace oasis::eval {

/// Counts a single OASIS model, without its adapter. The cost of any other model, or of a chain, is
/// unknown.
MethodCost count_base_cost(const infer::Models& models);

/// Calls `model::count_adapter_cost` if `folder` holds a model whose adapter is registered.
model::ModelCost count_stored_adapter(const model::ModelFolder& folder, c10::Device device);

/// A sum is unknown if one of its terms is.
void add_adapter_cost(const model::ModelCost& adapter, MethodCost& cost);

/// Returns a `ClipTiming::device`: the name of the GPU, or that of the CPU with the thread count.
std::string describe_timed_device(c10::Device device);

/// Stores `cost` in `result`, and each of `timings` in the clip at the same position.
void add_costs(const MethodCost& cost, const std::vector<ClipTiming>& timings,
               EvaluationResult& result);

/// Gives the clips that were not upscaled again the timings that `file` has for the same step and
/// input. `file` must be missing, or hold earlier results of the same model.
void keep_stored_timings(const std::filesystem::path& file, EvaluationResult& result);

}  // namespace oasis::eval

#include "eval/sets/set_cost.h"

#include <ATen/Parallel.h>
#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "core/cuda_runtime.h"
#include "model/user_code.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

/// Linux names the model of an x86 CPU. For an Arm CPU, it gives only a part number.
std::string cpu_model_name() {
  std::ifstream info("/proc/cpuinfo");
  for (std::string line; std::getline(info, line);) {
    const std::size_t colon = line.find(": ");
    if (colon == std::string::npos) continue;
    if (line.starts_with("model name")) return line.substr(colon + 2);
    if (line.starts_with("CPU part")) return "CPU " + line.substr(colon + 2);
  }
  return "CPU";
}

}  // namespace

MethodCost count_base_cost(const infer::Models& models) {
  const auto* about = models.size() == 1 ? model::description_of(*models.front()) : nullptr;
  if (about == nullptr) return {.problem = "only single OASIS models are counted"};
  model::ModelCost cost = model::count_base_cost(*about);
  return {cost.parameters, cost.macs, std::move(cost.problem)};
}

model::ModelCost count_stored_adapter(const model::ModelFolder& folder, c10::Device device) {
  if (!model::runs_own_adapter(folder)) return {};
  return model::count_adapter_cost(model::read_model_description(folder), device);
}

void add_adapter_cost(const model::ModelCost& adapter, MethodCost& cost) {
  const auto add = [](auto& sum, const auto& term) {
    sum = sum && term ? std::optional(*sum + *term) : std::nullopt;
  };
  add(cost.parameters, adapter.parameters);
  add(cost.macs, adapter.macs);
  if (cost.problem.empty()) cost.problem = adapter.problem;
}

std::string describe_timed_device(c10::Device device) {
  if (const auto gpu = try_gpu_properties(device)) return std::string(gpu->name);
  const int threads = at::get_num_threads();
  return fmt::format("{}, {} thread{}", cpu_model_name(), threads, threads == 1 ? "" : "s");
}

void add_costs(const MethodCost& cost, const std::vector<ClipTiming>& timings,
               EvaluationResult& result) {
  result.cost = cost;
  for (std::size_t i = 0; i < timings.size(); ++i) result.clips.at(i).timing = timings[i];
}

void keep_stored_timings(const std::filesystem::path& file, EvaluationResult& result) try {
  const EvaluationResult stored = read_results(file);
  if (stored.step != result.step) return;
  for (ClipResult& clip : result.clips) {
    const auto before = std::ranges::find(stored.clips, clip.name, &ClipResult::name);
    if (clip.timing.frames > 0 || before == stored.clips.end()) continue;
    if (before->input_identity.files == clip.input_identity.files) clip.timing = before->timing;
  }
} catch (const Error& error) {
  log::debug("{}", error.what());  // Without that file, the timings stay unknown.
}

}  // namespace oasis::eval

#include "cli/train/run_plan.h"

#include "core/memory.h"
#include "core/threads.h"
#include "data/packed_samples.h"
#include "train/end_run.h"
#include "train/evaluation/run_evaluation.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/memory_plan.h"
#include "train/precision.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/disk_space.h"
#include "train/run/failure_of.h"
#include "train/run/output_lock.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"
#include "train/samples/held_out_clips.h"
#include "train/samples/training_samples.h"

namespace oasis::cli {
namespace {

/// Returns the verdict of a run that has finished at `step`. Runs of earlier releases, and those
/// killed just after a save, have only the scores in their checkpoint.
std::optional<train::RunResult> result_at(const train::TrainConfig& config,
                                          const train::StoredRun& run, std::int64_t step) {
  // The verdict of release 0.7.0 has priority, since the next stage may have followed it.
  for (const auto& stored : {train::read_legacy_result(config.output), run.record.result}) {
    if (stored && stored->step == step) return stored;
  }
  if (!run.state || !run.state->validation) return {};
  const train::ValidationRecord& validation = *run.state->validation;
  train::RunScores scores{validation.start, train::read_score(config.output / "best")};
  if (validation.latest && validation.latest->step == step) scores.last = validation.latest;
  std::optional<train::RunResult> result;
  train::failure_of([&] { result = summarise_result(config, scores, step); });
  return result;
}

/// Describes what the output folder already holds. Null means that a value is unknown.
nlohmann::json describe_output(const train::TrainConfig& config, const train::StoredRun& stored) {
  const auto checkpoints = train::CheckpointFolder(config.output).steps();
  const auto model_step = train::step_of_model(config.output / "model");
  const auto step = std::max(model_step.value_or(0), checkpoints.empty() ? 0 : checkpoints.back());
  const bool finished = model_step == step;
  const train::StoredRun run(config.output, step);
  nlohmann::json keys, start_changed;
  if (step == 0) keys = nlohmann::json::array();
  if (step > 0 && run.record.config) keys = train::changed_keys(run, config);
  if (!checkpoints.empty() && config.evaluation) train::note_new_test_clips(config, stored, keys);
  const auto start = run.record.start.value_or(train::ModelIdentity());
  const std::optional<bool> changed = step == 0 ? false : has_start_changed(config, start);
  if (changed) start_changed = *changed;
  return {
      {"state", finished   ? "finished"
                : step > 0 ? "unfinished"
                           : "new"},
      {"step", step},
      {"checkpoints", checkpoints},
      {"conflict", train::failure_of([&] { require_same_run(config, stored, /*reports=*/false); })},
      {"changed_keys", keys},
      {"start_changed", start_changed},
      {"result", finished ? train::result_json(result_at(config, run, step)) : nlohmann::json()}};
}

}  // namespace

nlohmann::json plan_run(train::TrainConfig config, const train::StoredRun& stored,
                        c10::Device device, int processes, const train::Extensions& extensions) {
  const auto evaluation =
      config.evaluation ? std::make_unique<train::RunEvaluation>(config, stored) : nullptr;
  require_divisible_batch(config, processes);
  refuse_output_among_data(config);
  if (!extensions.samples && data::packed_shards(config.data.train).empty()) make_pipeline(config);
  config.precision = training_precision(config, stored, device);
  size_loader(config, cpu_count() / processes, available_memory() / processes, processes);
  const auto [trained, make_upscaler] =
      config.kind->report_plan(config, device, processes, extensions);
  if (evaluation) evaluation->prepare(config, device, processes);
  if (evaluation && make_upscaler) evaluation->plan(make_upscaler);
  nlohmann::json plan = describe_output(config, stored);
  plan["steps"] = config.steps;
  plan["untimed_steps"] = untimed_steps(config, processes);
  plan["disk_bytes"] = report_disk_need(config, optimizer_bytes(trained, config, 1),
                                        evaluation ? evaluation->disk_bytes() : 0);
  const std::map<std::string, std::string> paths = {
      {"output", config.output}, {"start", config.start}, {"videos", config.data.train}};
  for (const auto& [key, path] : paths) {
    plan[key] = path;
    if (train::as_recorded(path) == path) continue;
    plan[key + "_bytes"] = std::vector<std::uint8_t>(path.begin(), path.end());
  }
  return plan;
}

}  // namespace oasis::cli

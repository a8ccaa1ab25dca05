#include "cli/train/run_plan.h"

#include "cli/train/closing_advice.h"
#include "core/memory.h"
#include "core/threads.h"
#include "data/packed_samples.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/media/held_out_clips.h"
#include "train/media/run_evaluation.h"
#include "train/media/training_samples.h"
#include "train/memory_plan.h"
#include "train/precision.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/disk_space.h"
#include "train/run/failure_of.h"
#include "train/run/output_lock.h"
#include "train/run/own_start.h"
#include "train/run/resume_check.h"
#include "train/run/run_results.h"

namespace oasis::cli {
namespace {

/// Returns run.json, updated from the newest checkpoint unless that is older than `step`. Runs of
/// earlier releases, and those killed just after a save, have their facts only there.
train::RunRecord record_at(const train::TrainConfig& config, std::int64_t step) {
  train::RunRecord record = train::read_run_record(config.output);
  if (record.result && record.result->step != step) record.result.reset();
  // The verdict of release 0.7.0 has priority, since the next stage may have followed it.
  const auto legacy = train::read_legacy_result(config.output);
  if (legacy && legacy->step == step) record.result = legacy;
  const auto newest = train::CheckpointFolder(config.output).newest_readable();
  if (newest.empty()) return record;
  const train::TrainingState saved = train::read_state(newest);
  if (saved.step < step) return record;
  record.config = saved.config;
  record.start = saved.origin.identity;
  if (record.result || !saved.validation) return record;
  train::RunScores scores{saved.validation->start, train::read_score(config.output / "best")};
  if (const auto& last = saved.validation->latest; last && last->step == step) scores.last = last;
  train::failure_of([&] { record.result = summarise_result(config, scores, step); });
  return record;
}

/// Describes what the output folder already holds. Null means that a value is unknown.
nlohmann::json describe_output(const train::TrainConfig& config) {
  const auto checkpoints = train::CheckpointFolder(config.output).steps();
  const auto model_step = train::step_of_model(config.output / "model");
  const auto step = std::max(model_step.value_or(0), checkpoints.empty() ? 0 : checkpoints.back());
  const bool finished = model_step == step;
  train::RunRecord record = record_at(config, step);
  nlohmann::json keys, start_changed;
  if (step == 0) record.config = config.text;
  if (record.config) keys = train::changed_settings(*record.config, config.text);
  if (!checkpoints.empty() && config.evaluation) train::note_new_test_clips(config, keys);
  const auto start = record.start.value_or(train::ModelIdentity());
  const std::optional<bool> changed = step == 0 ? false : has_start_changed(config, start);
  if (changed) start_changed = *changed;
  return {{"state", finished   ? "finished"
                    : step > 0 ? "unfinished"
                               : "new"},
          {"step", step},
          {"checkpoints", checkpoints},
          {"conflict", train::failure_of([&] { require_same_run(config, /*reports=*/false); })},
          {"changed_keys", keys},
          {"start_changed", start_changed},
          {"result", finished ? train::result_json(record.result) : nlohmann::json()}};
}

}  // namespace

nlohmann::json plan_run(train::TrainConfig config, c10::Device device, int processes,
                        const train::Extensions& extensions) {
  const auto evaluation =
      config.evaluation ? std::make_unique<train::RunEvaluation>(config) : nullptr;
  require_divisible_batch(config, processes);
  refuse_output_among_data(config);
  if (!extensions.samples && data::packed_shards(config.data.train).empty()) make_pipeline(config);
  config.precision = training_precision(config, device);
  size_loader(config, cpu_count() / processes, available_memory() / processes, processes);
  const auto [trained, make_upscaler] =
      config.kind->report_plan(config, device, processes, extensions);
  if (evaluation) evaluation->prepare(config, device, processes);
  if (evaluation && make_upscaler) evaluation->plan(make_upscaler);
  nlohmann::json plan = describe_output(config);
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

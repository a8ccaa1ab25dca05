#include "train/media/run_evaluation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <regex>
#include <utility>

#include "catalogue/saved_runs.h"
#include "core/files/utf8_name.h"
#include "core/format_size.h"
#include "core/gpu_memory.h"
#include "core/interrupt.h"
#include "core/precision.h"
#include "core/terminal.h"
#include "core/uncounted_work.h"
#include "model/family.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/run/failure_of.h"
#include "train/training_plan.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

using EvaluatedSet = eval::RepeatedEvaluation::Set;

/// Replaces the options of oasis-eval in an error message with the matching keys of a training
/// configuration, such as `--metrics` with `evaluation.metrics`.
std::string with_key_names(std::string message) {
  for (const auto& [option, key] :
       {std::pair{"--(metrics|protocol|frames)", "evaluation.$1"},
        {"--dataset", "evaluation.datasets"},
        {"--no-check-content|an explicit --align", "--set data.check_content=false"}}) {
    message = std::regex_replace(message, std::regex(option), key);
  }
  return message;
}

eval::RepeatedEvaluation make_evaluator(const TrainConfig& config) try {
  eval::ModelEvaluation job;
  job.model.scene.color_fix = "none";  // the default of oasis-eval
  job.datasets = config.evaluation->datasets;
  job.output = config.output / "evaluation";
  job.check_content = config.data.check_content.value_or(true);
  return {job, evaluation_options(*config.evaluation)};
} catch (const Error& error) {
  throw Error(error.code(), with_key_names(error.what()));
}

/// Returns a score's name, "SET/METRIC", as `train.best_metric` spells it.
std::string score_name(const EvaluatedSet& set, const std::string& key) {
  return utf8_name(set.name + "/" + key);
}

/// Logs the main score of each metric. A narrow terminal gets shorter names and fewer digits.
void log_scores(const EvaluatedSet& set, std::int64_t step,
                const std::map<std::string, double>& means) {
  std::vector<std::string> full, brief;
  for (const eval::Metric& metric : set.metrics) {
    // The paper reports DOVER without antialiasing.
    const bool has_both = metric.columns.back().key == eval::kDoverNoAntialias;
    const eval::MetricInfo& column = has_both ? metric.columns.back() : metric.columns.front();
    const std::string& key = column.key;
    if (!means.contains(key)) continue;
    if (has_both) full.push_back(fmt::format("dover {:.{}f}", means.at("dover"), column.decimals));
    full.push_back(fmt::format("{} {:.{}f}", key, means.at(key), column.decimals));
    brief.push_back(fmt::format("{} {:.{}f}",
                                key == "psnr_rgb" || key == "ssim_y" ? key.substr(0, 4) : key,
                                means.at(key), std::max(2, column.decimals - 1)));
  }
  const std::string line = fmt::format("step {}: {}: {}", step, set.name, fmt::join(full, ", "));
  const std::size_t width = terminal::width(terminal::Stream::err);
  const bool fits = width == 0 || terminal::columns(line) <= width;
  log::info("{}", fits ? line : fmt::format("{}: {}", set.name, fmt::join(brief, " ")));
}

}  // namespace

eval::EvaluationOptions evaluation_options(const EvaluationConfig& config) try {
  eval::EvaluationOptions options;
  options.metrics = eval::select_metrics(config.metrics);
  options.protocol = eval::load_protocol(config.protocol);
  options.pictures = false;
  if (config.frames.empty()) return options;
  options.frames = media::parse_frame_range(config.frames);
  options.deviations = {fmt::format("frames {} only", config.frames)};
  return options;
} catch (const Error& error) {
  throw Error(error.code(), with_key_names(error.what()));
}

RunEvaluation::RunEvaluation(const TrainConfig& config)
    : output_(config.output),
      best_metric_(config.best.set_score),
      evaluator_(make_evaluator(config)) {
  std::vector<std::string> names;
  for (const EvaluatedSet& set : evaluator_.sets()) {
    if (set.name.find_first_of(",\"\n") != std::string::npos) {
      throw Error(
          ExitCode::usage,
          fmt::format("evaluation.datasets: log.csv cannot hold the name '{}': use a folder "
                      "or link whose name has no comma or quote",
                      set.name));
    }
    for (const eval::Metric& metric : set.metrics) {
      for (const auto& column : metric.columns) names.push_back(score_name(set, column.key));
    }
  }
  if (best_metric_.empty() || std::ranges::count(names, best_metric_) > 0) return;
  throw Error(ExitCode::usage,
              fmt::format("train.best_metric: the evaluation has no score {}; choose from {}",
                          best_metric_, fmt::join(names, ", ")));
}

void RunEvaluation::prepare(const TrainConfig& config, c10::Device device, int world) {
  loading_ = {device, precision_from(config.precision, device)};
  needs_ = config.kind->evaluation_needs(config, loading_, world);
  if (needs_.outline) plan(needs_.outline);
}

std::int64_t RunEvaluation::plan(const MakeUpscaler& make_model) {
  if (disk_bytes_) return *disk_bytes_;
  const c10::Device device = loading_.device;
  infer::MemoryBudget budget = infer::measure_budget({at::kCPU});
  if (device.is_cuda()) {
    const FreeVram vram = free_vram(device);
    budget = {.kind = infer::MemoryBudget::Kind::gpu,
              .device = TrainingRoom::usable_vram(vram.free, vram.total),
              .host = budget.device - needs_.held_on_host,
              .shared = vram.shared};
  }
  const std::int64_t free = budget.device - needs_.held_on_device -
                            (!device.is_cuda() || budget.shared ? needs_.held_on_host : 0);
  budget.weights = needs_.weight_copy_bytes;
  budget.device = free - needs_.weight_copy_bytes;
  try {
    return disk_bytes_.emplace(evaluator_.plan(make_model(), device, budget));
  } catch (const Error& error) {
    if (error.code() != ExitCode::out_of_memory) {
      throw Error(error.code(), with_key_names(error.what()));
    }
  }
  throw Error(
      ExitCode::out_of_memory,
      fmt::format("the evaluation does not fit: {} are free between steps, for {}the clips. Set "
                  "evaluation=off, and score the checkpoints on another device with oasis-eval "
                  "--model {} --dataset SET --output FOLDER",
                  format_size(std::max<std::int64_t>(free, 0)),
                  needs_.weight_copy_bytes > 0 ? fmt::format("a copy of the model ({}) and ",
                                                             format_size(needs_.weight_copy_bytes))
                                               : "",
                  output_.string()));
}

void RunEvaluation::score_start(const std::filesystem::path& start) {
  const MakeUpscaler load = [&] {
    const model::ModelFolder folder = catalogue::model_at(start);
    return family_of(folder).open(folder, loading_);
  };
  plan(load);
  of_start = score(load, 0, {});
}

std::vector<std::size_t> RunEvaluation::unscored_sets(const ValidationRecord& record,
                                                      std::int64_t step) const {
  std::vector<std::size_t> indices;
  for (std::size_t i = 0; const EvaluatedSet& set : evaluator_.sets()) {
    const std::optional<ModelScore> latest = record.of_set(utf8_name(set.name)).latest;
    const auto is_scored = [&](const eval::Metric& metric) {
      return latest && latest->step == step && latest->set.identity == set.identity &&
             latest->merits.contains(score_name(set, metric.columns.front().key));
    };
    if (!std::ranges::all_of(set.metrics, is_scored)) indices.push_back(i);
    ++i;
  }
  return indices;
}

bool RunEvaluation::are_scored(const ValidationRecord& record, std::int64_t step) const {
  return unscored_sets(record, step).empty();
}

SetScores RunEvaluation::score(const MakeUpscaler& make_model, std::int64_t step,
                               const ValidationRecord& record) {
  const UncountedWork not_training;
  const std::vector<std::size_t> indices = unscored_sets(record, step);
  std::vector<eval::RepeatedEvaluation::Scores> results;
  const std::string problem = failure_of([&] {
    if (loading_.device.is_cuda()) claim_gpu_memory(loading_.device);
    results = evaluator_.run(make_model, fmt::format("step {}", step), indices);
  });
  release_memory(loading_.device);
  // If a signal interrupted the start model's evaluation, exit now. There is nothing to save yet,
  // and a run resumed from a later step would never evaluate the start model.
  if (step == 0) throw_if_interrupted();
  if (!problem.empty() && pending_signal() == 0) {
    log::warn("step {} is not evaluated, and training continues: {}", step,
              with_key_names(problem));
  }
  SetScores scores;
  for (std::size_t n = 0; n < results.size(); ++n) {
    const EvaluatedSet& set = evaluator_.sets()[indices[n]];
    const auto& [means, paper, failure, is_clip_at_fault] = results[n];
    if (step == 0 && is_clip_at_fault) {
      throw Error(ExitCode::unreadable_input, "evaluation.datasets: " + with_key_names(failure));
    }
    if (!failure.empty()) {
      log::warn("step {}: {} gets no score: {}", step, set.name, with_key_names(failure));
      continue;
    }
    ModelScore& score = scores[utf8_name(set.name)];
    score = {.step = step, .metric = best_metric_, .weight = 1, .set = {.identity = set.identity}};
    for (const eval::Metric& metric : set.metrics) {
      for (const eval::MetricInfo& column : metric.columns) {
        if (!means.contains(column.key)) continue;
        const std::string name = score_name(set, column.key);
        const double value = score.values[name] = means.at(column.key);
        score.merits[name] = column.higher_is_better ? value : -value;
      }
    }
    log_scores(set, step, means);
    update_run_record(output_, [&set, &row = paper](RunRecord& run) {
      const std::string prefix = "evaluation/" + score_name(set, "");
      std::erase_if(run.paper, [&](const auto& item) { return item.first.starts_with(prefix); });
      for (const auto& [key, value] : row) run.paper[prefix + key] = value;
    });
  }
  return scores;
}

}  // namespace oasis::train

#include "train/evaluation/run_evaluation.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <exception>
#include <iterator>
#include <set>
#include <sstream>
#include <utility>

#include "catalogue/saved_runs.h"
#include "core/files/utf8_name.h"
#include "core/format_size.h"
#include "core/gpu_memory.h"
#include "core/interrupt.h"
#include "core/metric_value.h"
#include "core/precision.h"
#include "core/progress.h"
#include "core/quiet_work.h"
#include "core/terminal.h"
#include "core/uncounted_work.h"
#include "eval/metric_failure.h"
#include "eval/sets/set_cost.h"
#include "model/bicubic/bicubic_model.h"
#include "model/family.h"
#include "oasis/core/log.h"
#include "train/evaluation/scoring_ranks.h"
#include "train/kinds/run_kind.h"
#include "train/run/checkpoint_folder.h"
#include "train/run/failure_of.h"
#include "train/start_model.h"
#include "train/training_plan.h"
#include "trainable/run_record.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

using EvaluatedSet = eval::RepeatedEvaluation::Set;

/// Whether the newest checkpoint of the run has no score on a test set with this identity.
std::function<bool(const std::string&)> is_new_to_run(const StoredRun& run) {
  std::set<std::string> scored;
  if (run.state) {
    const ValidationRecord record = run.state->validation.value_or(ValidationRecord());
    for (const auto& [name, history] : record.test_sets) {
      if (history.latest) scored.insert(history.latest->set.identity);
    }
  }
  return [scored](const std::string& identity) { return !scored.contains(identity); };
}

/// Only rank 0, which `leads`, checks the clips.
std::unique_ptr<eval::RepeatedEvaluation> make_evaluator(const TrainConfig& config,
                                                         const StoredRun& run, bool leads) {
  eval::ModelEvaluation job;
  job.model.scene.color_fix = "none";  // the default of oasis-eval
  job.datasets = config.evaluation->datasets;
  job.output = config.output / "evaluation";
  job.check_content = leads && config.data.check_content;
  return std::make_unique<eval::RepeatedEvaluation>(
      job, evaluation_options(*config.evaluation),
      leads ? is_new_to_run(run) : [](const std::string&) { return false; });
}

/// Returns a score's name, "SET/METRIC", as `train.best_metric` spells it.
std::string score_name(const EvaluatedSet& set, const std::string& key) {
  return utf8_name(set.name + "/" + key);
}

bool has_registered_metric(const EvaluatedSet& set) {
  return std::ranges::any_of(
      set.metrics, [](const eval::Metric& metric) { return metric.columns.front().is_registered; });
}

/// Returns the latest score of `set` if it is that of `step`, on the clips that the set has now.
std::optional<ModelScore> score_at(const ValidationRecord& record, const EvaluatedSet& set,
                                   std::int64_t step) {
  const std::optional<ModelScore> latest = record.of_set(utf8_name(set.name)).latest;
  const bool fits = latest && latest->step == step && latest->set.identity == set.identity;
  return fits ? latest : std::nullopt;
}

/// Like `failure_of`, but the error of a registered metric is stored in `of_metric`, because it
/// ends the run.
std::string failure_of_scoring(std::exception_ptr& of_metric,
                               const std::function<void()>& work) try {
  work();
  return {};
} catch (const eval::RegisteredMetricError&) {
  of_metric = std::current_exception();
  return {};
} catch (const std::exception&) {
  return failure_of([] { std::rethrow_exception(std::current_exception()); });
}

/// Returns the column that stands for a metric. The paper reports DOVER without antialiasing.
const eval::MetricInfo& main_column(const eval::Metric& metric) {
  const bool has_both = metric.columns.back().key == eval::kDoverNoAntialias;
  return has_both ? metric.columns.back() : metric.columns.front();
}

/// Logs the main score of each metric. A narrow terminal gets shorter names and fewer digits.
void log_scores(const EvaluatedSet& set, const std::string& model,
                const std::map<std::string, double>& means) {
  std::vector<std::string> full, brief;
  for (const eval::Metric& metric : set.metrics) {
    const eval::MetricInfo& column = main_column(metric);
    const std::string& key = column.key;
    if (!means.contains(key)) continue;
    if (key == eval::kDoverNoAntialias) {
      full.push_back(fmt::format("dover {:.{}f}", means.at("dover"), column.decimals));
    }
    full.push_back(fmt::format("{} {:.{}f}", key, means.at(key), column.decimals));
    brief.push_back(fmt::format("{} {:.{}f}",
                                key == "psnr_rgb" || key == "ssim_y" ? key.substr(0, 4) : key,
                                means.at(key), std::max(2, column.decimals - 1)));
  }
  const std::string line = fmt::format("{}: {}: {}", model, set.name, fmt::join(full, ", "));
  const std::size_t width = terminal::width(terminal::Stream::err);
  const bool fits = width == 0 || terminal::columns(line) <= width;
  log::info("{}", fits ? line : fmt::format("{}: {}", set.name, fmt::join(brief, " ")));
}

}  // namespace

eval::EvaluationOptions evaluation_options(const EvaluationConfig& config) {
  eval::EvaluationOptions options;
  options.names = kEvaluationKeys;
  options.metrics = eval::select_metrics(config.metrics, options.names.metrics);
  std::vector<std::string> changes;
  if (!config.flow.empty()) changes.push_back("ewarp.flow=" + config.flow);
  options.protocol = eval::load_protocol(config.protocol, changes, options.names.protocol);
  options.pictures = false;
  try {
    if (!config.frames.empty()) options.frames = media::parse_frame_range(config.frames);
  } catch (const Error&) {
    throw Error(ExitCode::usage, fmt::format("{}: \"{}\" is not A:B with 0 <= A < B",
                                             options.names.frames, config.frames));
  }
  return options;
}

RunEvaluation::RunEvaluation(const TrainConfig& config, const StoredRun& run, Comm comm)
    : output_(config.output),
      best_metric_(config.best.set_score),
      has_adapter_(!config.adapter.empty()),
      comm_(std::move(comm)) {
  if (comm_.rank() != 0) {
    try_to_take_part([&] { evaluator_ = make_evaluator(config, run, /*leads=*/false); });
    return;
  }
  evaluator_ = make_evaluator(config, run, /*leads=*/true);
  std::vector<std::string> names;
  for (const EvaluatedSet& set : reported_sets()) {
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
  loading_.allow_edited_adapter = true;  // The trainer warns of an edit since the start model.
  needs_ = config.kind->evaluation_needs(config, loading_, world);
  if (needs_.outline) plan(needs_.outline);
  if (has_adapter_ && comm_.rank() == 0) {
    adapter_cost_ = model::count_adapter_cost(describe_start(config, config), device);
  }
}

void RunEvaluation::try_to_take_part(const std::function<void()>& work) {
  const std::string problem = failure_of([&] {
    const QuietWork reported_by_rank_0;
    work();
  });
  if (problem.empty()) return;
  throw_if_interrupted();
  log::warn("rank {} leaves the test sets to the other ranks: {}", comm_.rank(), problem);
  evaluator_.reset();
}

infer::MemoryBudget RunEvaluation::free_memory(std::int64_t on_device, std::int64_t on_host) const {
  const c10::Device device = loading_.device;
  infer::MemoryBudget budget = infer::measure_budget({at::kCPU});
  if (device.is_cuda()) {
    const FreeVram vram = free_vram(device);
    budget = {.kind = infer::MemoryBudget::Kind::gpu,
              .device = TrainingRoom::usable_vram(vram.free, vram.total),
              .host = budget.device - on_host,
              .shared = vram.shared};
  }
  budget.weights = needs_.weight_copy_bytes;
  budget.device -= budget.weights + on_device + (!device.is_cuda() || budget.shared ? on_host : 0);
  return budget;
}

std::int64_t RunEvaluation::plan(const MakeUpscaler& make_model) {
  if (plan_) return plan_->disk_bytes;
  // All ranks plan with the memory of rank 0, so that they choose the same tiles and chunks.
  infer::MemoryBudget budget = free_memory(needs_.held_on_device, needs_.held_on_host);
  budget.device = comm_.all_gather(budget.device).front();
  budget.host = comm_.all_gather(budget.host).front();
  Evaluator::Plan own = comm_.rank() == 0 ? plan_or_refuse(make_model, budget) : Evaluator::Plan();
  const std::string identity = comm_.all_gather_text(own.identity).front();
  if (comm_.rank() != 0 && evaluator_) {
    try_to_take_part([&] {
      own = plan_or_refuse(make_model, budget);
      if (own.identity != identity) throw Error("its clips or tiles differ from those of rank 0");
    });
  }
  return plan_.emplace(std::move(own)).disk_bytes;
}

RunEvaluation::Evaluator::Plan RunEvaluation::plan_or_refuse(const MakeUpscaler& make_model,
                                                             const infer::MemoryBudget& budget) {
  try {
    return evaluator_->plan(make_model(), loading_, budget);
  } catch (const Error& error) {
    if (error.code() != ExitCode::out_of_memory) throw;
  }
  throw Error(
      ExitCode::out_of_memory,
      fmt::format("the evaluation does not fit: {} are free between steps, for {}the clips. Set "
                  "evaluation=off, and score the checkpoints on another device with oasis-eval "
                  "--model {} --dataset SET --output FOLDER",
                  format_size(std::max<std::int64_t>(budget.device + budget.weights, 0)),
                  needs_.weight_copy_bytes > 0 ? fmt::format("a copy of the model ({}) and ",
                                                             format_size(needs_.weight_copy_bytes))
                                               : "",
                  output_.string()));
}

void RunEvaluation::score_start(const std::filesystem::path& start) {
  // If `start` names a run that is still training, the ranks could find different checkpoints.
  const bool has_start = comm_.rank() == 0 && !start.empty();
  const std::filesystem::path found =
      comm_.all_gather_text(has_start ? catalogue::model_at(start).path.string() : "").front();
  if (found.empty()) return;
  const MakeUpscaler load = [&] {
    const model::ModelFolder folder = catalogue::model_at(has_start ? start : found);
    return family_of(folder).open(folder, loading_);
  };
  const model::ModelCost of_trained = std::exchange(
      adapter_cost_, has_start
                         ? eval::count_stored_adapter(catalogue::model_at(start), loading_.device)
                         : model::ModelCost());
  plan(load);
  of_start = score(load, 0, {});
  adapter_cost_ = of_trained;
}

std::span<const EvaluatedSet> RunEvaluation::reported_sets() const {
  return comm_.rank() == 0 ? evaluator_->sets() : std::span<const EvaluatedSet>();
}

std::vector<std::size_t> RunEvaluation::sets_without_bicubic(
    const std::vector<std::size_t>& about_to_be_scored) const {
  std::vector<std::size_t> indices;
  for (std::size_t i = 0; i < reported_sets().size(); ++i) {
    const EvaluatedSet& set = reported_sets()[i];
    const bool may_be_stale = std::ranges::count(about_to_be_scored, i) > 0 &&
                              !has_new_bicubic_.contains(i) && has_registered_metric(set);
    if (may_be_stale || !evaluator_->stored_baseline(kBicubicScores, set)) indices.push_back(i);
  }
  return indices;
}

std::vector<std::size_t> RunEvaluation::unscored_sets(const ValidationRecord& record,
                                                      std::int64_t step) const {
  std::vector<std::size_t> indices;
  for (std::size_t i = 0; const EvaluatedSet& set : reported_sets()) {
    const std::optional<ModelScore> latest = score_at(record, set, step);
    const auto is_scored = [&](const eval::Metric& metric) {
      return latest && latest->merits.contains(score_name(set, metric.columns.front().key));
    };
    if (!std::ranges::all_of(set.metrics, is_scored)) indices.push_back(i);
    ++i;
  }
  return indices;
}

bool RunEvaluation::are_scored(const ValidationRecord& record, std::int64_t step) {
  const bool is_complete = unscored_sets(record, step).empty() && sets_without_bicubic().empty();
  return comm_.all_gather(is_complete ? 1 : 0).front() == 1;
}

void RunEvaluation::claim_memory() {
  const infer::MemoryBudget own = free_memory();
  const infer::MemoryNeed need = plan_.value_or(Evaluator::Plan()).need;
  const std::vector<int> before =
      std::exchange(scoring_ranks_, choose_scoring_ranks(comm_, evaluator_ != nullptr, need, own));
  if (std::ssize(scoring_ranks_) != (before.empty() ? comm_.world() : std::ssize(before))) {
    const bool is_short = std::ssize(scoring_ranks_) < comm_.world();
    log::info("evaluating on {} of {} ranks{}", scoring_ranks_.size(), comm_.world(),
              is_short ? ": the others lack the memory or the files" : "");
  }
  if (!loading_.device.is_cuda()) return;
  // LibTorch's cache would grow into the VRAM that training keeps free. The evaluation may use
  // that reserve only if its plan needs it.
  claim_gpu_memory(loading_.device,
                   own.weights + std::max(own.device, need.device + own.margin(need)));
}

std::optional<RunEvaluation::RoundScores> RunEvaluation::run(Evaluator::Round round,
                                                             const MakeUpscaler& make_model,
                                                             std::int64_t step) {
  for (std::vector<std::size_t>* list : {&round.sets, &round.upscaled}) {
    std::istringstream indices(
        comm_.all_gather_text(fmt::to_string(fmt::join(*list, " "))).front());
    list->assign(std::istream_iterator<std::size_t>(indices), {});
  }
  if (round.sets.empty()) return RoundScores();
  round.processes = static_cast<int>(scoring_ranks_.size());

  std::int64_t clips = 0;
  if (evaluator_) {
    for (const std::size_t i : round.sets) clips += std::ssize(evaluator_->sets()[i].clips);
  }
  Progress progress("evaluating " + round.name, "clips", clips);
  // The ranks have about equal work, so rank 0's progress stands for that of all.
  const auto show = [&](double done) {
    progress.update(
        std::min(static_cast<std::int64_t>(done * static_cast<double>(clips)), clips - 1));
  };
  std::string own;  // It stays empty if this rank does not finish its clips.
  const auto place = std::ranges::find(scoring_ranks_, comm_.rank()) - scoring_ranks_.begin();
  std::exception_ptr of_metric;
  const std::string failure = place == round.processes ? "" : failure_of_scoring(of_metric, [&] {
    eval::Share share = evaluator_->score_share(make_model, round, static_cast<int>(place), show);
    for (eval::SetShare& set : share.sets) {
      if (comm_.world() > 1 && !set.problem.empty()) {
        set.problem = fmt::format("rank {}: {}", comm_.rank(), set.problem);
      }
    }
    own = encode_share(share);
  });
  if (step == 0 && of_metric) std::rethrow_exception(of_metric);  // There is no step to save.
  if (step > 0) share_failure(comm_, of_metric, "compute a metric");
  // If a signal interrupted the start model's evaluation, exit now. There is nothing to save yet,
  // and a run resumed from a later step would never evaluate the start model.
  if (step == 0) throw_if_interrupted();
  if (!failure.empty() && pending_signal() == 0) {
    log::warn("{} is not evaluated, and training continues: {}", round.name, failure);
  }
  const std::vector<std::string> texts = comm_.all_gather_text(own);
  if (std::ranges::any_of(scoring_ranks_, [&](int rank) { return texts[rank].empty(); })) {
    return std::nullopt;
  }
  if (comm_.rank() != 0) return RoundScores();
  progress.update(clips);
  progress.finish();

  std::vector<eval::Share> shares;
  shares.reserve(scoring_ranks_.size());
  for (const int rank : scoring_ranks_) shares.push_back(eval::decode_share(texts[rank]));
  RoundScores scored;
  const std::vector<Evaluator::Scores> all = evaluator_->combine(round, std::move(shares));
  for (std::size_t n = 0; n < all.size(); ++n) {
    const Evaluator::Scores& scores = all[n];
    const EvaluatedSet& set = reported_sets()[round.sets[n]];
    const std::string& problem = scores.problem;
    if (step == 0 && scores.is_clip_at_fault) {
      throw Error(ExitCode::unreadable_input, "evaluation.datasets: " + problem);
    }
    if (!problem.empty()) {
      log::warn("{}: {} gets no score: {}", round.name, set.name, problem);
      continue;
    }
    log_scores(set, round.name, scores.means);
    scored[round.sets[n]] = scores;
  }
  return scored;
}

SetScores RunEvaluation::score(const MakeUpscaler& make_model, std::int64_t step,
                               const ValidationRecord& record) {
  const UncountedWork not_training;
  claim_memory();
  const MakeUpscaler bicubic = [&] {
    return std::make_unique<model::BicubicModel>(loading_.device);
  };
  std::optional<RoundScores> results =
      run({.name = kBicubicScores,
           .is_baseline = true,
           .sets = sets_without_bicubic(unscored_sets(record, step))},
          bicubic, step);
  if (results) {
    for (const auto& scored : *results) has_new_bicubic_.insert(scored.first);
    Evaluator::Round round{.name = fmt::format("step {}", step),
                           .sets = unscored_sets(record, step),
                           .step = step,
                           .adapter_cost = adapter_cost_};
    // An adapter's code may have been edited since this step was first scored. Only the clips from
    // that time show the model that was trained. A metric may have been edited, too.
    for (const std::size_t i : round.sets) {
      const EvaluatedSet& set = reported_sets()[i];
      const bool runs_user_code = has_adapter_ || has_registered_metric(set);
      if (runs_user_code && score_at(record, set, step)) round.upscaled.push_back(i);
    }
    results = run(std::move(round), make_model, step);
  }
  release_memory(loading_.device);
  SetScores scores;
  for (const auto& [index, result] : results.value_or(RoundScores())) {
    const EvaluatedSet& set = reported_sets()[index];
    const Evaluator::Means& means = result.means;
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
    for (const auto& [key, value] : result.fixed_values)
      score.fixed_values[score_name(set, key)] = value;
    update_run_record(output_, [&set, &row = result.paper](RunRecord& run) {
      const std::string prefix = "evaluation/" + score_name(set, "");
      std::erase_if(run.paper, [&](const auto& item) { return item.first.starts_with(prefix); });
      for (const auto& [key, value] : row) run.paper[prefix + key] = value;
    });
  }
  return scores;
}

std::vector<std::string> RunEvaluation::compare_with_bicubic(const ValidationRecord& record,
                                                             std::int64_t step) const {
  std::vector<std::string> lines;
  for (const EvaluatedSet& set : reported_sets()) {
    const std::optional<ModelScore> own = score_at(record, set, step);
    const std::optional<eval::EvaluationResult> bicubic =
        evaluator_->stored_baseline(kBicubicScores, set);
    if (!bicubic || !own) continue;
    std::map<std::string, std::vector<std::string>> by_outcome;
    for (const eval::Metric& metric : set.metrics) {
      const eval::MetricInfo& column = main_column(metric);
      const std::string name = score_name(set, column.key);
      if (!own->values.contains(name) || !bicubic->means.contains(column.key)) continue;
      const auto theirs = std::ranges::find(bicubic->metrics, column.key, &eval::MetricInfo::key);
      if (theirs != bicubic->metrics.end() &&
          metric_values_differ(theirs->fixed_value, own->fixed_value(name)))
        continue;
      const double change = own->values.at(name) - bicubic->means.at(column.key);
      const double gain = column.higher_is_better ? change : -change;
      const char* const unequal = gain > 0 ? "beats" : "trails";
      by_outcome[gain == 0 ? "equals" : unequal].push_back(
          fmt::format("{} {:+.{}f}", column.key, change, column.decimals));
    }
    for (const auto& [outcome, changes] : by_outcome) {
      lines.push_back(fmt::format("{}: the final model {} bicubic: {}", set.name, outcome,
                                  fmt::join(changes, ", ")));
    }
  }
  return lines;
}

std::string RunEvaluation::default_score() const {
  std::string first;
  for (const EvaluatedSet& set : reported_sets()) {
    for (const eval::Metric& metric : set.metrics) {
      const eval::MetricInfo& column = main_column(metric);
      if (!column.is_registered && column.key.starts_with("psnr"))
        return score_name(set, column.key);
      if (first.empty()) first = score_name(set, column.key);
    }
  }
  return first;
}

}  // namespace oasis::train

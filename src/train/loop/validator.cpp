#include "train/loop/validator.h"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <cmath>

#include "core/files/rename_path.h"
#include "core/interrupt.h"
#include "core/uncounted_work.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/loop/buffer_snapshot.h"
#include "train/loop/isolated_pass.h"
#include "train/loop/write_model.h"
#include "train/run/failure_of.h"
#include "train/run/run_results.h"
#include "train/run/run_rules.h"
#include "trainable/older_runs.h"
#include "trainable/stored_run.h"

namespace oasis::train {
namespace {

/// Says which registered metrics of `score` have another definition than in the latest score of
/// `history`. After a resume, it also names those for which this is unknown.
void note_edited_metrics(const ScoreHistory& history, const ModelScore& score,
                         bool is_after_resume) {
  for (const auto& item : score.fixed_values) {
    const std::string& name = item.first;
    const auto lacks_value = [&name](const std::optional<ModelScore>& earlier) {
      return earlier && earlier->values.contains(name) && std::isnan(earlier->fixed_value(name));
    };
    if (history.latest && !history.latest->is_comparable(score, name)) {
      log::info("step {}: the metric of {} has changed, so its earlier scores are not comparable",
                score.step, name);
    } else if (is_after_resume &&
               (lacks_value(history.start) || lacks_value(history.latest) || lacks_value(score))) {
      log::info(
          "step {}: it is unknown whether the metric of {} has changed, so its earlier scores "
          "still count. If you have edited it, give it another name",
          score.step, name);
    }
  }
}

}  // namespace

Validator::Validator(const TrainConfig& config, Comm& comm, Checkpointer& checkpointer,
                     Validation validation, std::shared_ptr<TestSets> test_sets)
    : config_(config),
      comm_(comm),
      checkpointer_(checkpointer),
      validation_(std::move(validation)),
      test_sets_(std::move(test_sets)),
      metric_(config.best.stored_name()) {}

void Validator::restore(TrainingState& state) {
  if (!state.validation) {
    const auto best = derive_validation(state, read_curves(config_.output), step_of_model(best_));
    // A best/ folder from an earlier release has no score file, so write one. A failure is
    // harmless: the next validation then renames best/, and nothing is overwritten.
    if (best && comm_.rank() == 0 && !read_score(best_)) {
      failure_of([&] { write_score(best_, *best); });
    }
  }
  record_ = *state.validation;
  const std::string before = selection_metric(state);
  if (before == metric_) return;
  log::info("train.best_metric was {}: the next validation replaces best/", before);
}

TrainingState Validator::recorded_in(TrainingState state) const {
  state.validation = record_;
  state.best_metric = config_.best.name();
  return state;
}

bool Validator::is_due(std::int64_t step) const {
  return step >= config_.steps || step % config_.validate_every == 0;
}

bool Validator::is_missing(std::int64_t step) const {
  // Check whether `step` has a validation score. At the last step it must include the current
  // `train.best_metric`. Earlier, any metric will do, since another validation follows.
  const bool is_scored = step >= config_.steps && selecting_set_.empty()
                             ? scores(step).last.has_value()
                             : record_.latest && record_.latest->step == step;
  return validation_ && is_due(step) && comm_.all_gather(is_scored ? 0 : 1).front() == 1;
}

bool Validator::will_repeat(std::int64_t step, const std::string& name, double value) const {
  if (!is_due(step)) return false;
  if (name.starts_with("validation/")) {
    return validation_ && (!record_.latest || record_.latest->step != step);
  }
  if (!test_sets_ || !name.starts_with("evaluation/")) return false;
  const std::string key = name.substr(name.find('/') + 1);
  const std::optional<ModelScore> latest = record_.of_set(key.substr(0, key.find('/'))).latest;
  // The log rounds to nine digits. A different value is from other clips.
  return !latest || latest->step != step || !latest->values.contains(key) ||
         std::abs(latest->values.at(key) - value) > 1e-8 * std::abs(value);
}

void Validator::score(TrainableModel& model, Reporter& reporter, std::int64_t step) {
  const at::NoGradGuard no_grad;
  const UncountedWork not_training;
  const ValidationResult result = validation_(model, step);
  if (step == 0 && result.row.empty()) return;
  record_.add(
      make_score(step, selecting_set_.empty() ? metric_ : "psnr", result.score, result.row));
  reporter.add_validation(step, result.row, record_.same_set_since);
}

void Validator::validate_start(TrainStep& training, Reporter& reporter) {
  if (!validation_ && !config_.evaluation) return;
  if (!config_.kind->scores_start(config_)) return;
  if (validation_ && comm_.rank() == 0) score(training.model(), reporter, 0);
  if (test_sets_) {
    // Record the test set scores for step 0. A stored start model has been scored already.
    record_test_sets(config_.start.empty() ? score_test_sets(training, training.make_upscaler(), 0)
                                           : test_sets_->of_start,
                     reporter);
  }
  comm_.barrier();
}

int Validator::validate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save) {
  if (!validation_) return 0;
  training.use_result_weights();
  std::exception_ptr unreadable;
  bool is_complete = true;
  try {
    if (comm_.rank() == 0) score(training.model(), reporter, step);
  } catch (const Error& error) {
    is_complete = false;
    if (error.code() == ExitCode::unreadable_input) {
      unreadable = std::current_exception();
    } else if (pending_signal() == 0) {
      throw;
    }
  }
  training.use_training_weights();
  share_failure(comm_, unreadable, "load its data");
  update_best(training, step, is_complete && may_save && selecting_set_.empty());
  return static_cast<int>(std::ranges::max(comm_.all_gather(pending_signal())));
}

std::int64_t Validator::plan_evaluation(TrainStep& training) {
  return test_sets_ ? test_sets_->plan(training.make_upscaler()) : 0;
}

bool Validator::lacks_evaluation(std::int64_t step) const {
  return test_sets_ && !test_sets_->are_scored(record_, step);
}

SetScores Validator::score_test_sets(TrainStep& training, const MakeUpscaler& make_model,
                                     std::int64_t step) {
  const IsolatedPass isolated(training.model(), training.device());
  // Rank 0's buffers are those that are saved. `isolated` gives each rank its own back.
  BufferSnapshot(training.model().stored_buffers(), training.device()).broadcast(comm_);
  return test_sets_->score(make_model, step, record_);
}

void Validator::record_test_sets(const SetScores& scores, Reporter& reporter) {
  for (const auto& [name, score] : scores) {
    ScoreHistory& history = record_.test_sets[name];
    // A run that is resumed with an added metric evaluates the same step again. Log only the new
    // and changed metrics then, so that the others do not appear twice.
    const bool is_repeat = history.latest && history.latest->step == score.step;
    LogRow row;
    for (const auto& [key, value] : score.values) {
      const bool is_logged = is_repeat && history.latest->values.contains(key) &&
                             history.latest->is_comparable(score, key);
      if (!is_logged) row["evaluation/" + key] = value;
    }
    reporter.add_scores(score.step, row);
    if (history.latest && !history.latest->set.matches(score.set)) {
      log::info(
          "step {}: the clips of {} or their settings have changed, so its earlier scores are not "
          "comparable",
          score.step, name);
    } else if (history.latest) {
      note_edited_metrics(history, score, /*is_after_resume=*/!recorded_sets_.contains(name));
    }
    recorded_sets_.insert(name);
    history.add(score);
  }
}

int Validator::evaluate(TrainStep& training, Reporter& reporter, std::int64_t step, bool may_save) {
  training.use_result_weights();
  const MakeUpscaler make_model = training.result_upscaler();
  const SetScores scores = test_sets_ ? score_test_sets(training, make_model, step) : SetScores();
  training.use_training_weights();
  record_test_sets(scores, reporter);
  update_best(training, step, may_save && scores.contains(selecting_set_));
  return static_cast<int>(std::ranges::max(comm_.all_gather(pending_signal())));
}

ScoreHistory Validator::selecting_history() const {
  if (selecting_set_.empty()) return static_cast<const ScoreHistory&>(record_);
  return record_.of_set(selecting_set_);
}

void Validator::update_best(TrainStep& training, std::int64_t step, bool competes) {
  const std::optional<ModelScore> latest = selecting_history().latest;
  const bool is_best = comm_.rank() == 0 && competes && latest && make_way_for(*latest);
  if (comm_.all_gather(is_best ? 1 : 0).front() == 1) {
    write_model(best_, training, checkpointer_, config_, comm_, step, latest);
  }
}

bool Validator::make_way_for(const ModelScore& candidate) const {
  const BestAction action = best_action(read_score(best_), candidate);
  if (action != BestAction::restart || !exists(best_)) return action != BestAction::keep;
  const std::string problem = failure_of([&] {
    if (is_empty(best_)) return;
    const std::filesystem::path aside = unused_name(best_, candidate.step);
    rename_path(best_, aside);
    log::info("the earlier best model is kept in {}", aside.string());
  });
  if (!problem.empty()) log::warn("best/ cannot be renamed, and is not replaced ({})", problem);
  return problem.empty();
}

RunScores Validator::scores(std::int64_t step) const {
  // A finished run that is resumed without its validation clips keeps the verdict that they gave.
  const bool is_validated = validation_ || (record_.latest && record_.latest->step == step);
  const bool is_default = test_sets_ && selecting_set_.empty() && !is_validated;
  const std::string metric = is_default ? test_sets_->default_score() : metric_;
  const auto [start, latest, same_set_since] =
      is_default ? record_.of_set(metric.substr(0, metric.find('/'))) : selecting_history();
  RunScores all{.start = start, .best = read_score(best_), .is_default_metric = is_default};
  if (test_sets_) all.against_bicubic = test_sets_->compare_with_bicubic(record_, step);
  if (latest && latest->step == step && latest->merits.contains(metric)) {
    all.last = latest;
  } else if (latest && (is_default || !selecting_set_.empty())) {
    // The last evaluation has failed. The latest score still tells which others are comparable.
    all.last = {.step = step, .set = latest->set, .fixed_values = latest->fixed_values};
  }
  if (all.last) all.last->metric = metric;
  return all;
}

}  // namespace oasis::train

#include "train/loop/training_loop.h"

#include <ATen/core/grad_mode.h>

#include <algorithm>
#include <utility>

#include "catalogue/saved_runs.h"
#include "oasis/core/log.h"
#include "train/loop/step_values.h"
#include "train/loop/write_model.h"
#include "train/run/disk_space.h"
#include "train/run/failure_of.h"
#include "train/run/finished_run.h"
#include "train/run/run_results.h"
#include "train/run/stored_settings.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

/// Returns the loss of the model's last update before `step`, or 0 if the log has none.
double logged_loss(const TrainConfig& config, std::int64_t step) {
  double loss = 0;
  auto curves = read_curves(config.output);
  for (const auto& [logged, value] : curves["loss"]) {
    if (logged < step && config.optimizer.updates_model(logged - 1)) loss = value;
  }
  return loss;
}

LogRow logged_row(const TrainConfig& config, std::int64_t step) {
  LogRow row;
  for (const auto& [name, curve] : read_curves(config.output)) {
    for (const auto& [logged, value] : curve) {
      if (logged == step) row[name] = value;
    }
  }
  return row;
}

}  // namespace

TrainingResult Trainer::Loop::run() try {
  begin();
  finish_resumed_step();
  while (!is_last_step_ && !was_stopped()) {
    const StepResult outcome = take_step();
    reporter_.add_step(state_.step, outcome);
    checkpointer_.judge(state_.step, outcome.finite, outcome.gain_db);
    if (state_.step == config_.steps) end_with_this_step();
    if (validator_.is_due(state_.step)) validate();
    if (on_step_) run_callback(outcome.row);
    save_if_due();
    check_saved_model();
  }
  return end();
} catch (const SharedFailure& failure) {
  save_after_failure();
  std::rethrow_exception(failure.cause);
}

Trainer::Loop::Loop(const StoredRun& stored, TrainConfig config,
                    std::shared_ptr<const data::SampleSource> source, c10::Device device,
                    std::shared_ptr<Comm> comm, Validation validation, const Extensions& extensions,
                    std::shared_ptr<TestSets> test_sets)
    : config_(std::move(config)),
      comm_(std::move(comm)),
      on_step_(extensions.on_step),
      training_(config_, std::move(source), device, comm_, extensions, stored),
      validator_(config_, *comm_, checkpointer_, std::move(validation), std::move(test_sets)) {
  // Record which model the run starts from. `start` can be a checkpoint here only in a dry run,
  // which saves nothing and so needs no record.
  if (!config_.start.empty() && !catalogue::model_at(config_.start).checkpoint) {
    state_.origin = run_origin(config_, config_.output);
  }
  state_.config = config_.text;
  state_.settings = values_of(config_.settings);
  state_.training_set = config_.data.identity;
  state_.adapter = config_.adapter;
  state_.precision = config_.precision;
  state_.layout = to_string(config_.dataset({}).layout);
  state_.reading = data::kClipRules;
  state_.holds_out_look_alikes = config_.data.holds_out_look_alikes;
  state_.held_out = config_.data.held_out;
  state_.degradation = {config_.degradation, config_.degradation_hash};
  // Packed samples were degraded elsewhere, and a program's own samples may need no degradation.
  if (!config_.data.packed && (!extensions.samples || config_.settings.contains("degradation"))) {
    state_.degradation_settings = config_.degradation_settings;
  }
}

bool Trainer::Loop::resume() {
  std::optional<TrainingState> saved = checkpointer_.load();
  if (!saved) return false;
  training_.restore(*saved);
  if (training_.optimizer().has_constant_ema()) state_.settings[kEmaWarmUpSetting] = "false";
  validator_.restore(*saved);
  checkpointer_.continue_from(*saved);
  // If the run is already complete, keep the checkpoint's configuration, so that a custom model is
  // saved with the settings that it was trained with.
  if (saved->step >= config_.steps) config_.text = saved->config;
  state_.step = saved->step;
  state_.skipped = saved->skipped;
  state_.seconds = saved->seconds;
  log::info("resuming from step {} of {}", state_.step, config_.steps);
  note_adapter_edits(*saved);
  return true;
}

void Trainer::Loop::note_adapter_edits(const TrainingState& saved) {
  if (config_.adapter.empty()) return;
  if (const auto earlier = saved.settings.find(kAdapterEditsSetting);
      earlier != saved.settings.end()) {
    state_.settings.insert(*earlier);
  }
  const std::string edit = training_.find_adapter_edit(saved);
  resumed_edited_adapter_ = !edit.empty();
  if (edit.empty()) return;
  const bool continues = saved.step < config_.steps;
  if (continues) {
    std::string& steps = state_.settings[kAdapterEditsSetting];
    steps += fmt::format("{}{}", steps.empty() ? "" : ", ", saved.step);
  }
  if (comm_->rank() != 0) return;
  log::warn("the code of the adapter has changed since step {} was saved ({}). {}", saved.step,
            edit,
            continues ? "Training continues with the edited code; if that is not intended, stop, "
                        "restore the code, and delete the checkpoints after that step"
                      : "The finished run gets no new scores until that code is restored");
}

void Trainer::Loop::begin() {
  const std::int64_t clip_bytes = validator_.plan_evaluation(training_);
  if (comm_->rank() == 0) {
    keep_finished_work(config_.output, state_.step);
    std::size_t shard_bytes = 0;
    for (const auto& item : training_.optimizer().shard()) shard_bytes += item.second.nbytes();
    report_disk_need(config_, static_cast<std::int64_t>(shard_bytes) * comm_->world(), clip_bytes);
    reporter_.begin(state_.step, [this](const std::string& name, double value) {
      return !resumed_edited_adapter_ && validator_.will_repeat(state_.step, name, value);
    });
  }
  training_.start_loader(state_.step);
  reporter_.set_paused(true);
  if (state_.step == 0) validator_.validate_start(training_, reporter_);
  reporter_.set_paused(false);
}

void Trainer::Loop::finish_resumed_step() {
  is_last_step_ = state_.step >= config_.steps;
  const bool missed_callback = on_step_ && state_.step > 0 && lacks_scores();
  signal_ = run_missed_validation();
  if (missed_callback && !lacks_scores()) {
    const LogRow row = comm_->rank() == 0 ? logged_row(config_, state_.step) : LogRow();
    if (callback_stops(broadcast_row(row, *comm_))) is_last_step_ = true;
  }
  save_requested_ = true;  // in case the callback has changed the model
  save_if_due();
}

int Trainer::Loop::run_missed_validation() {
  if (state_.step == 0 || resumed_edited_adapter_ || !validator_.is_due(state_.step)) return 0;
  if (!validator_.is_missing(state_.step)) return evaluate();
  const int signal = validator_.validate(training_, reporter_, state_.step, /*may_save=*/true);
  has_unsaved_scores_ = true;
  if (signal != 0 || !validator_.lacks_evaluation(state_.step)) return signal;
  save_if_due();  // Evaluating the test sets takes long.
  return evaluate();
}

void Trainer::Loop::validate() {
  if (signal_ != 0) return;
  signal_ = validator_.validate(training_, reporter_, state_.step, checkpointer_.may_save());
  if (signal_ != 0 || !validator_.has_test_sets()) return;
  save_if_due();  // Evaluating the test sets takes long.
  signal_ = evaluate();
}

int Trainer::Loop::evaluate() {
  if (!validator_.lacks_evaluation(state_.step)) return 0;
  reporter_.set_paused(true);
  const int signal =
      validator_.evaluate(training_, reporter_, state_.step, checkpointer_.may_save());
  reporter_.set_paused(false);
  reporter_.flush();
  has_unsaved_scores_ = true;
  return signal;
}

bool Trainer::Loop::lacks_scores() const {
  const std::int64_t step = state_.step;
  return validator_.is_due(step) &&
         (validator_.is_missing(step) || validator_.lacks_evaluation(step));
}

void Trainer::Loop::record_scores() {
  reporter_.flush();
  const CheckpointFolder folder(config_.output);
  if (comm_->rank() == 0 && std::ranges::count(folder.steps(), state_.step) > 0) {
    folder.record_validation(state_.step, validator_.record());
  }
}

StepResult Trainer::Loop::take_step() {
  // The divergence check needs the PSNR gain over bicubic of only one micro-batch.
  const std::int64_t decoded = checkpointer_.needs_gain(state_.step + 1) ? 1 : 0;
  StepResult outcome = training_.run(state_.step, decoded);
  ++state_.step;
  has_unsaved_steps_ = has_stepped_ = true;
  has_moved_model_ = has_moved_model_ || outcome.moved_model;
  state_.skipped += outcome.finite ? 0 : 1;
  state_.seconds += outcome.seconds;
  signal_ = outcome.signal;
  save_requested_ = outcome.save_requested;
  if (outcome.row.contains("loss")) last_loss_ = outcome.row.at("loss");
  return outcome;
}

void Trainer::Loop::end_with_this_step() {
  is_last_step_ = true;
  while (!checkpointer_.may_save()) {
    checkpointer_.judge(state_.step, training_.has_finite_gradient(state_.step), std::nullopt);
  }
}

void Trainer::Loop::run_callback(const LogRow& row) {
  if (signal_ != 0) {
    save_if_due();  // The callback may fail.
    // If the signal has cut the scores short, the resumed run calls the callback.
    if (lacks_scores()) return;
  }
  if (!callback_stops(row) || is_last_step_) return;
  end_with_this_step();
  if (!validator_.is_due(state_.step)) validate();
}

bool Trainer::Loop::callback_stops(LogRow row) {
  if (validator_.is_due(state_.step)) row.merge(broadcast_row(reporter_.scores(), *comm_));
  const auto on_any_rank = [this](bool holds) {
    return std::ranges::count(comm_->all_gather(holds ? 1 : 0), 1) > 0;
  };
  const at::Tensor saved_buffers = has_unsaved_steps_ ? at::Tensor() : training_.buffer_bytes();
  const LossBuffers& of_losses = training_.loss_buffers();
  const auto saved_hashes = has_unsaved_steps_ ? LossBuffers::Hashes() : of_losses.frozen_hashes();
  StepInfo info{state_.step, comm_->rank(), row, training_.model()};
  info.adapter = training_.adapter();
  const at::NoGradGuard no_grad;
  on_step_(info);
  reporter_.add_callback_values(state_.step, std::move(info.to_log), row);
  const at::Tensor has_changed_weights = training_.optimizer().adopt_user_changes();
  // A checkpoint that was saved before the callback lacks its changes.
  if (!has_unsaved_steps_) {
    has_unsaved_steps_ =
        on_any_rank(has_changed_weights.item<bool>() || saved_hashes != of_losses.frozen_hashes() ||
                    (saved_buffers.defined() && !saved_buffers.equal(training_.buffer_bytes())));
  }
  return on_any_rank(info.stop);
}

bool Trainer::Loop::keeps_result() {
  if (has_stepped_) return false;
  const bool has_critic =
      training_.composition().current().parameters.size() > training_.model().trained().size();
  const bool is_there = comm_->rank() == 0 && has_result(config_.output, state_.step) &&
                        (!has_critic || exists(config_.output / kCriticFile));
  return comm_->all_gather(is_there ? 1 : 0).front() == 1;
}

TrainingResult Trainer::Loop::end() {
  if (has_stepped_ && !last_loss_) last_loss_ = logged_loss(config_, state_.step);
  reporter_.finish();
  training_.stop_loader();
  if (was_stopped()) {
    checkpointer_.confirm_stop(state_.step);
  } else if (!keeps_result() &&
             !write_model(config_.output / "model", training_, checkpointer_, config_, *comm_,
                          state_.step, std::nullopt, config_.output / kCriticFile)) {
    throw Error(
        "the finished model could not be written: see the warning above, then run again with "
        "--resume auto");
  }
  if (comm_->rank() == 0) record_end(config_.output, state_.step);
  if (!was_stopped()) training_.result_check().at_end(training_.model());
  return {.step = state_.step,
          .skipped = state_.skipped,
          .signal = signal_,
          .last_loss = last_loss_.value_or(0)};
}

void Trainer::Loop::save_if_due() {
  const bool ends = is_last_step_ || signal_ != 0;
  // A resumed run repeats the callback of a step whose checkpoint lacks scores. They are therefore
  // added only here, after the callback has returned.
  if (std::exchange(has_unsaved_scores_, false) && !has_unsaved_steps_) record_scores();
  if (!has_unsaved_steps_ || !checkpointer_.is_due(state_.step, ends || save_requested_)) return;
  reporter_.flush();
  state_.adapter_summaries = training_.summarise_adapter();
  checkpointer_.save(validator_.recorded_in(state_), training_.shard(), /*is_last=*/ends);
  has_unsaved_steps_ = false;
}

void Trainer::Loop::check_saved_model() {
  const bool is_finished = is_last_step_ && signal_ == 0;  // `end` checks the finished model.
  if (has_unsaved_steps_ || !has_moved_model_ || is_finished) return;
  training_.result_check().after_save(training_.model());
}

void Trainer::Loop::save_after_failure() {
  if (!has_unsaved_steps_ || !checkpointer_.may_save()) return;
  reporter_.finish();
  is_last_step_ = true;
  save_if_due();
  const std::string problem = failure_of([&] { checkpointer_.confirm_stop(state_.step); });
  if (!problem.empty()) log::warn("{}", problem);
}

DryRun Trainer::Loop::dry_run() try {
  training_.start_loader(0);
  // The model is updated once every `updates` steps (`optimizer.critic_updates`), first at step
  // `first`. The other steps train only the critic, such as a discriminator. Both kinds of step
  // are timed.
  const std::int64_t first = config_.optimizer.next_model_step(0), updates = first + 1;
  bool finite = true;
  const auto seconds_of = [&](std::int64_t step, std::int64_t decoded) {
    training_.optimizer().skip_to(step);
    const StepResult result = training_.run(step, decoded);
    finite = finite && result.finite;
    return result.seconds;
  };
  // A warm-up step that is not timed: the first step is slower, and needs the most memory.
  seconds_of(first, /*decoded=*/1);
  constexpr int measured = 3;
  const std::int64_t model_steps = config_.steps / updates;
  double total = 0;
  for (int round = 1; round <= measured; ++round) {
    const double of_critic = updates > 1 ? seconds_of(round * updates, 0) : 0;
    const double of_model = seconds_of(round * updates + first, 0);
    total += (of_model * static_cast<double>(model_steps) +
              of_critic * static_cast<double>(config_.steps - model_steps)) /
             measured;
  }
  return {element_count(training_.model().trained()),
          element_count(training_.model().frozen()),
          total / static_cast<double>(config_.steps),
          total,
          training_.peak_memory(),
          finite,
          validator_.evaluated_frames()};
} catch (const SharedFailure& failure) {
  std::rethrow_exception(failure.cause);
}

}  // namespace oasis::train

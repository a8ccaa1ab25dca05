#include "train/loop/checkpointer.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "model/user_code.h"
#include "oasis/core/log.h"
#include "train/run/run_results.h"
#include "trainable/stored_run.h"

namespace oasis::train {

Checkpointer::Checkpointer(const TrainConfig& config, Comm& comm, CompositionCheck& composition)
    : config_(config),
      comm_(comm),
      composition_(composition),
      folder_(config.output),
      health_(config.stop_after_skipped) {
  continue_from({});
}

std::optional<TrainingState> Checkpointer::load() {
  std::optional<TrainingState> state = folder_.load_newest(comm_);
  if (state && state->composition) {
    composition_.resume_from(*state->composition,
                             config_.output / "checkpoints" / checkpoint_name(state->step),
                             /*takes_steps=*/state->step < config_.steps);
  }
  return state;
}

void Checkpointer::continue_from(const TrainingState& state) {
  resumed_at_ = last_judged_ = state.step;
  unproved_.clear();
  if (resumed_at_ > 0) add_checkpoint(state);
  health_ = RunHealth(config_.stop_after_skipped, resumed_at_, state.best_gain, state.astray);
  if (state.astray) warn_of_collapse(resumed_at_);
  if (config_.is_latent_only()) health_.expect_sparse_gains();
}

void Checkpointer::judge(std::int64_t step, bool finite, std::optional<double> gain_db) {
  const bool is_retry = std::exchange(last_judged_, step) == step;
  const bool covers_model = is_retry || config_.optimizer.updates_model(step - 1);
  if (covers_model) model_skipped_ = !finite;
  // If the model's last update was skipped, ignore a step that trained only the critic (such as a
  // discriminator) with a finite gradient. It does not show that the model has recovered.
  if (finite && model_skipped_) return;
  const bool had_collapsed = health_.astray();
  health_.add(step, finite, gain_db);
  if (health_.diverged()) end_diverged();
  const std::int64_t proved = covers_model && finite ? health_.proved_until() : -1;
  for (; !unproved_.empty() && unproved_.front() <= proved; unproved_.pop_front()) {
    if (comm_.rank() == 0) folder_.prove(unproved_.front());
  }
  if (!health_.astray()) return;
  // The PSNR gain over bicubic has collapsed in the last `kWindow` measurements. Pending
  // checkpoints from before those steps must never be marked as good, even if the run recovers.
  std::erase_if(unproved_, [&](std::int64_t saved) { return saved + RunHealth::kWindow <= step; });
  if (!had_collapsed) warn_of_collapse(step);
}

void Checkpointer::warn_of_collapse(std::int64_t step) const {
  if (comm_.rank() != 0) return;
  log::warn(
      "step {}: the gain over bicubic has fallen by more than 10 dB from its best, {:+.1f} dB: "
      "the run seems to be diverging; lower {}",
      step, health_.best_gain(), describe_rates(config_.optimizer));
}

bool Checkpointer::needs_gain(std::int64_t step) const {
  constexpr std::int64_t interval = 25;
  return step % interval == 0 || !health_.has_median() || !unproved_.empty();
}

bool Checkpointer::is_due(std::int64_t step, bool requested) {
  due_ = due_ || requested || step % config_.save_every == 0;
  return due_ && may_save();
}

void Checkpointer::save(TrainingState state, checkpoint::StateDict shard, bool is_last) {
  state.best_gain = health_.best_gain();
  state.astray = health_.astray();
  state.composition = composition_.current();
  state.shards = {std::move(shard)};
  // Choose which checkpoints to keep. Until one is marked as good, an older one stays as a fallback
  // against divergence. A new run needs none for its first steps, which are cheap to repeat.
  const Retention retention{
      .keep_last = config_.keep_last,
      .fallback_from = resumed_at_ > 0 ? resumed_at_ : config_.stop_after_skipped,
      .provable_from = unproved_.empty() ? state.step : unproved_.front(),
      .may_delete_good = is_last && !health_.astray()};
  if (folder_.save(state, retention, comm_)) add_checkpoint(state);
  due_ = false;
}

void Checkpointer::add_checkpoint(const TrainingState& state) {
  unproved_.push_back(state.step);
  if (comm_.rank() != 0) return;
  update_run_record(config_.output,
                    [&state](RunRecord& record) { record_checkpoint(state, record); });
}

void Checkpointer::confirm_stop(std::int64_t step) const {
  if (unproved_.empty() || unproved_.back() != step) {
    // The last step was not saved. A job script can choose a distinct exit code for this failure,
    // since a full disk prevents reporting it in a file.
    const char* requested = std::getenv("OASIS_UNSAVED_EXIT_CODE");
    const int code = requested == nullptr ? 0 : std::atoi(requested);
    throw Error(code > 0 && code < 126 ? static_cast<ExitCode>(code) : ExitCode::failed,
                "the run was stopped, but its last steps could not be saved: see the warning "
                "above, then resume from the latest checkpoint with --resume auto");
  }
  if (comm_.rank() != 0) return;
  log::info(
      "stopped at step {} and saved it in {}: to resume, repeat the command with --resume auto",
      step, (config_.output / "checkpoints" / checkpoint_name(step)).string());
}

void Checkpointer::end_diverged() const {
  std::int64_t good = comm_.rank() == 0 ? folder_.retreat(resumed_at_, health_.last_finite()) : 0;
  good = comm_.all_gather(good).front();
  if (health_.last_finite() == 0) {
    throw Error(fmt::format(
        "{} consecutive steps without a finite gradient: the run has diverged before its first "
        "update, so the learning rate is not the cause: {}check the start model, the losses and "
        "the samples, or try precision: fp32",
        config_.stop_after_skipped, model::advice_on_hooks()));
  }
  const std::optional<double>& clip = config_.optimizer.max_grad_norm;
  throw Error(fmt::format(
      "{} consecutive steps without a finite gradient: the run has diverged. {}; with the same "
      "settings it would diverge again: {}lower {}, or {}",
      config_.stop_after_skipped,
      good > 0 ? fmt::format("--resume auto resumes from the last good checkpoint, step {}", good)
               : "No good checkpoint is left: --resume auto starts from scratch",
      model::advice_on_hooks(), describe_rates(config_.optimizer),
      clip ? fmt::format("optimizer.clip (now {})", *clip) : "set optimizer.clip (now off)"));
}

}  // namespace oasis::train

#include "train/trainer.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <torch/utils.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "catalogue/saved_runs.h"
#include "config/words.h"
#include "core/clock.h"
#include "core/files/copy_bytes.h"
#include "core/files/exchange_folders.h"
#include "core/files/output_claim.h"
#include "core/precision.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/extensions.h"
#include "train/run/blur_watch.h"
#include "train/run/disk_space.h"
#include "train/run/failure_of.h"
#include "train/run/finished_work.h"
#include "train/run/validation_history.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

using Clock = std::chrono::steady_clock;

// No decay on one-dimensional tensors and modulation tables. Muon, if it is on, takes the
// matrices of self-attention and feed-forward layers, and a rescaler's hidden convolutions.
AdamWOptions with_exemptions(AdamWOptions options, const AdamW::Parameters& parameters) {
  for (const auto& [name, tensor] : parameters) {
    if (tensor.dim() < 2 || name.find("modulation") != std::string::npos) {
      options.no_decay.insert(name);
    } else if (options.muon_rate > 0 && (name.starts_with("decoder.body.") ||
                                         name.find(".self_attn.") != std::string::npos ||
                                         name.find(".ffn.") != std::string::npos)) {
      options.muon.insert(name);
    }
  }
  return options;
}

AdamW::Parameters joined(AdamW::Parameters first, const AdamW::Parameters& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

/// `oasis-infer` takes the moving average: one that forgets slowly undoes a short training.
void warn_of_slow_average(const TrainConfig& config) {
  if (!config.optimizer.ema_decay) return;
  constexpr double noticeable = 0.1;
  const double start = std::pow(*config.optimizer.ema_decay, static_cast<double>(config.steps));
  if (start < noticeable) return;
  log::warn(
      "after {} steps the EMA (optimizer.ema: {}) will still be {:.0f}% the initial weights: use a "
      "smaller decay, or 'ema: off'",
      config.steps, *config.optimizer.ema_decay, 100.0 * start);
}

/// What somebody has put beside a model's own files stays when the model is written again.
void copy_additions(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code not_there;
  for (const auto& entry : std::filesystem::directory_iterator(from, not_there)) {
    const auto kind = entry.path().extension();
    const auto copy = to / entry.path().filename();
    if (kind == ".safetensors" || kind == ".yaml" || std::filesystem::exists(copy)) continue;
    copy_bytes(entry.path(), copy);
  }
}

/// Names what selects `best/`. The network of `lpips` is that of the loss, or else AlexNet.
std::string best_criterion(const std::string& metric, const std::string& config_text) {
  if (metric != "lpips") return metric;
  auto keys = config::ConfigNode::parse(config_text, "the configuration").flattened();
  const std::string network =
      config::small_letters(keys.emplace("loss.lpips", "vgg").first->second);
  return network == "vgg" ? "lpips_vgg" : metric;
}

}  // namespace

Trainer::Loop::Loop(TrainConfig config, std::shared_ptr<const data::SampleSource> source,
                    c10::Device device, std::shared_ptr<Comm> comm, Validation validation,
                    const Extensions& extensions)
    : config_(std::move(config)),
      source_(std::move(source)),
      device_(device),
      comm_(std::move(comm)),
      validation_(std::move(validation)),
      on_step_(extensions.on_step),
      oasis_plan_(config_.trains_oasis() ? std::optional(plan_training(config_, device, *comm_))
                                         : std::nullopt),
      loss_(config_.loss, device, precision_from(config_.precision, device),
            make_custom_losses(extensions, config_, device)),
      model_(extensions.model ? make_custom_model(extensions, config_, device)
                              : make_trainable_model(config_, device)),
      learning_(checked_parameters(joined(model_->trained(), loss_.trained()), device)),
      optimizer_(make_optimizer()),
      gradients_(learning_, comm_),
      part_gradients_(learning_),
      checkpoints_(config_.output),
      health_(config_.stop_after_skipped) {
  if (config_.global_batch % (comm_->world() * config_.micro_batch) != 0) {
    throw Error(
        ExitCode::usage,
        fmt::format("batch.global {} is not a multiple of {} processes times batch.micro {}",
                    config_.global_batch, comm_->world(), config_.micro_batch));
  }
  if (oasis_plan_) {
    prepare_oasis(*oasis_plan_);
  } else {
    model_->apply_memory_savings({.offload = optimizer_.offloads()});
  }
  // Only a dry run, which saves nothing, starts from a checkpoint and not from a copy of it.
  if (!extensions.model && !config_.start.empty() &&
      !catalogue::model_at(config_.start).checkpoint) {
    state_.origin = run_origin(config_, config_.output);
  }
  state_.config = config_.text;
  state_.degradation = config_.degradation_values;
  state_.best_metric = best_metric_names()[static_cast<std::size_t>(config_.best.metric)].first;
}

AdamW Trainer::Loop::make_optimizer() const {
  const TrainingPlan plan =
      oasis_plan_ ? *oasis_plan_ : plan_training(learning_, config_, device_, *comm_);
  StatePlacement placement;
  placement.offload = plan.offload;
  return {learning_, with_exemptions(config_.optimizer, learning_), comm_, placement,
          model_->unrounded()};
}

void Trainer::Loop::prepare_oasis(const TrainingPlan& plan) {
  const model::ModelDescription about = describe_start(config_);
  const auto& decoder = *about.decoder;
  if (config_.condition_dropout > 0 && !decoder.sees_lq()) {
    throw Error(ExitCode::usage,
                fmt::format("train.condition_dropout needs a decoder conditioned on the LQ frames, "
                            "which the {} decoder of {} is not: remove the key",
                            decoder.kind(), config_.start.string()));
  }
  if (config_.distil) {
    distiller_ = std::make_unique<Distiller>(*config_.distil, about, device_,
                                             precision_from(config_.precision, device_));
  }
  model_->apply_memory_savings({.checkpoint_dit = plan.recompute != Recompute::off,
                                .checkpoint_decoder = plan.recompute == Recompute::all,
                                .offload = plan.offload});
  loss_.set_recompute(plan.recompute == Recompute::all);
}

void Trainer::Loop::start_loader() {
  waited_before_ = 0;
  const data::LoaderOptions options{config_.data.threads, config_.data.ahead, device_.is_cuda()};
  const auto global = static_cast<std::uint64_t>(config_.global_batch);
  const auto local = static_cast<std::uint64_t>(local_batch());
  const auto first = static_cast<std::uint64_t>(state_.step) * global +
                     static_cast<std::uint64_t>(comm_->rank()) * local;
  loader_ = std::make_unique<data::SampleLoader>(
      source_, [=](std::uint64_t n) { return first + n / local * global + n % local; }, options);
}

bool Trainer::Loop::resume() {
  auto saved = checkpoints_.load_newest(*comm_);
  if (!saved) return false;
  optimizer_.restore(saved->shards, saved->step);
  saved->shards.clear();
  const std::string criterion = best_criterion(saved->best_metric, saved->config);
  if (criterion != best_criterion(state_.best_metric, config_.text)) {
    log::info("train.best_metric was {}: the next validation replaces best/", criterion);
    saved->best_score = TrainingState().best_score;
  }
  saved->best_metric = state_.best_metric;
  saved->config = config_.text;
  saved->origin = state_.origin;
  saved->degradation = state_.degradation;
  state_ = std::move(*saved);
  begun_ = state_.step;
  unproved_ = {begun_};
  health_ = RunHealth(config_.stop_after_skipped, begun_, state_.best_gain);
  log::info("resuming from step {} of {}", state_.step, config_.steps);
  return true;
}

bool Trainer::Loop::save() {
  // So young a run has nothing to lose.
  const std::int64_t hold = begun_ > 0 ? begun_ : config_.stop_after_skipped;
  state_.best_gain = health_.best_gain();
  state_.precision = config_.precision;
  state_.layout = to_string(config_.dataset({}).layout);
  state_.reading = static_cast<int>(config_.data.reading);
  if (log_) log_->flush();  // first: a run that goes on from here has the steps before it
  state_.shards = {optimizer_.shard()};
  const bool saved = checkpoints_.save(state_, config_.keep_last, *comm_, hold);
  state_.shards.clear();
  if (saved) unproved_.push_back(state_.step);
  return saved;
}

bool Trainer::Loop::write_model(const std::filesystem::path& folder) {
  // Gathering is a call of all ranks; rank 0 writes.
  const checkpoint::StateDict master = optimizer_.gather("master");
  const checkpoint::StateDict ema = optimizer_.gather("ema");
  std::string problem;
  if (leads()) {
    problem = failure_of([&] {
      const OutputClaim claim(folder);
      const std::filesystem::path& part = claim.part();
      model_->save(part, master, ema,
                   run_provenance(state_.step, config_.stage, model_->origin(), config_.teacher));
      copy_additions(folder, part);
      replace_folder(part, folder);
    });
    if (!problem.empty()) log::warn("{}: cannot be written ({})", folder.string(), problem);
  }
  return comm_->all_gather(problem.empty() ? 1 : 0).front() == 1;
}

void Trainer::Loop::watch_for_blur() {
  if (warned_of_blur_ || config_.loss.warp == 0) return;
  log_->flush();  // the file also has the steps before a resume
  const std::string warning = describe_blur(read_curves(config_.output), config_.loss);
  warned_of_blur_ = !warning.empty();
  if (warned_of_blur_) log::warn("step {}: {}", state_.step, warning);
}

bool Trainer::Loop::validation_has_changed() {
  if (std::exchange(has_validated_, true) || begun_ == 0) return false;
  log_->flush();
  if (comparable_since(read_curves(config_.output)) != state_.step) return false;
  log::info(
      "step {}: the validation clips or their settings have changed, so earlier scores are not "
      "comparable: best/ and the blur check start again",
      state_.step);
  return true;
}

bool Trainer::Loop::keep_earlier_best() {
  if (begun_ == 0 || state_.best_score != TrainingState().best_score) return true;
  std::string problem;
  if (leads() && std::filesystem::exists(config_.output / "best")) {
    problem = failure_of([&] {
      const std::filesystem::path aside = unused_name(config_.output / "best", state_.step);
      std::filesystem::rename(config_.output / "best", aside);
      log::info("the earlier best model is kept in {}", aside.string());
    });
    if (!problem.empty()) log::warn("best/ cannot be renamed, and is not replaced ({})", problem);
  }
  return comm_->all_gather(problem.empty() ? 1 : 0).front() == 1;
}

void Trainer::Loop::validate_start() {
  if (!validation_ || state_.step > 0 || config_.start.empty()) return;
  if (leads()) {
    const torch::NoGradGuard no_grad;
    log_->add(0, validation_(*model_, 0).row);
  }
  comm_->barrier();
}

void Trainer::Loop::validate() {
  if (!validation_) return;
  optimizer_.write_parameters("ema");  // what `oasis-infer` takes
  double score = 0;
  bool changed = false;
  if (leads()) {
    const torch::NoGradGuard no_grad;
    const ValidationResult result = validation_(*model_, state_.step);
    log_->add(state_.step, result.row);
    score = result.score;
    changed = validation_has_changed();
    watch_for_blur();
  }
  optimizer_.write_parameters("master");
  const at::Tensor scores = comm_->all_gather(at::full({1}, score, at::kDouble).to(device_));
  score = scores[0].item<double>();
  if (comm_->all_gather(changed ? 1 : 0).front() == 1) {
    state_.best_score = TrainingState().best_score;
  }
  if (!(score > state_.best_score) || health_.skipping() || !keep_earlier_best()) return;
  if (write_model(config_.output / "best")) state_.best_score = score;
}

void Trainer::Loop::end_diverged() const {
  const std::int64_t good =
      comm_->all_gather(leads() ? checkpoints_.retreat(begun_, health_.last_finite()) : 0).front();
  const auto& optimizer = config_.optimizer;
  throw Error(
      ExitCode::failed,
      fmt::format(
          "{} consecutive steps without a finite gradient: the run has diverged. {}; with the same "
          "settings it would diverge again: lower {}, or {}",
          config_.stop_after_skipped,
          good > 0
              ? fmt::format("--resume auto resumes from the last good checkpoint, step {}", good)
              : "No good checkpoint is left: --resume auto starts from scratch",
          describe_rates(optimizer),
          optimizer.max_grad_norm ? fmt::format("optimizer.clip (now {})", *optimizer.max_grad_norm)
                                  : "set optimizer.clip (now off)"));
}

void Trainer::Loop::judge_health() {
  if (health_.diverged()) end_diverged();
  while (!unproved_.empty() && unproved_.front() <= health_.proved_until()) {
    if (leads()) checkpoints_.prove(unproved_.front());
    unproved_.pop_front();
  }
  // A checkpoint whose own steps have collapsed stays unproved, even if the run recovers later.
  std::erase_if(unproved_, [this](std::int64_t step) {
    return health_.astray() && step + RunHealth::kWindow <= state_.step;
  });
  if (health_.astray() && !warned_astray_ && leads()) {
    log::warn(
        "step {}: the gain over bicubic has fallen by more than 10 dB from its best, {:+.1f} dB: "
        "the run seems to be diverging; lower {}",
        state_.step, health_.best_gain(), describe_rates(config_.optimizer));
  }
  warned_astray_ = health_.astray();
}

void Trainer::Loop::wait_for_finite_gradient() {
  while (health_.skipping()) {
    DeviceValues unused;
    const at::Tensor gradient = mean_gradient(unused, /*with_gain=*/false);
    health_.add(state_.step, optimizer_.takes(gradient), std::nullopt);
    judge_health();
  }
}

void Trainer::Loop::report_disk_use() const {
  std::int64_t checkpoint = 0;
  for (const auto& item : optimizer_.shard()) {
    checkpoint += static_cast<std::int64_t>(item.second.nbytes()) * comm_->world();
  }
  report_disk_need(config_, checkpoint);
}

bool Trainer::Loop::call_on_step(const LogRow& row) {
  if (!on_step_) return false;
  StepInfo info{state_.step, comm_->rank(), row, *model_};
  const torch::NoGradGuard no_grad;
  on_step_(info);
  const std::vector<std::int64_t> stops = comm_->all_gather(info.stop ? 1 : 0);
  return std::ranges::find(stops, 1) != stops.end();
}

TrainingResult Trainer::Loop::run() {
  if (leads()) {
    warn_of_slow_average(config_);
    if (config_.optimizer.muon_rate > 0) {
      log::info("learning rates: {}; Muon trains the matrices, and AdamW the other parameters",
                describe_rates(config_.optimizer, "optimizer.lr"));
    }
    report_disk_use();
    log_ = std::make_unique<TrainingLog>(config_.output, state_.step);
  }
  if (config_.is_latent_only()) health_.expect_sparse_gains();
  start_loader();
  validate_start();
  if (leads()) {
    progress_ = std::make_unique<Progress>("training", "steps", config_.steps, state_.step);
  }
  TrainingResult result;
  bool due_to_save = false, saved = true, last = false;
  while (state_.step < config_.steps && !last && result.signal == 0) {
    const auto start = Clock::now();
    const LogRow row = train_step(gain_is_due());
    const double seconds = seconds_since(start);
    state_.seconds += seconds;
    if (leads()) report(row, seconds);
    result.last_loss = row.at("loss");
    judge_health();
    last = call_on_step(row) || state_.step == config_.steps;
    if (last) wait_for_finite_gradient();
    const auto due = [&](std::int64_t every) { return state_.step % every == 0; };
    if (due(config_.validate_every) || last) validate();
    due_to_save = due_to_save || due(config_.save_every) || save_asked_ || last;
    if (health_.skipping()) continue;
    result.signal = signal_raised_;
    if (!due_to_save && result.signal == 0) continue;
    saved = save();
    due_to_save = false;
  }
  if (leads()) progress_->finish();
  loader_.reset();
  if (result.signal == 0) {
    if (!write_model(config_.output / "model")) {
      throw Error(
          "the finished model could not be written: free some disk space, then run again with "
          "--resume auto");
    }
  } else if (!saved) {
    throw Error(
        "the run was stopped, but its last steps could not be saved: free some disk space, then "
        "resume from the latest checkpoint with --resume auto");
  } else if (leads()) {
    log::info(
        "stopped at step {} and saved it in {}: to resume, repeat the command with --resume auto",
        state_.step, (config_.output / "checkpoints" / checkpoint_name(state_.step)).string());
  }
  result.step = state_.step;
  result.skipped = state_.skipped;
  return result;
}

DryRun Trainer::Loop::dry_run() {
  start_loader();
  train_step(/*with_gain=*/true);  // the first call is slower, and needs the most memory
  constexpr int measured = 3;
  const auto start = Clock::now();
  for (int i = 0; i < measured; ++i) train_step(/*with_gain=*/false);
  DryRun result;
  result.trained = element_count(model_->trained());
  result.frozen = element_count(model_->frozen());
  result.step_seconds = seconds_since(start) / measured;
  result.total_seconds = result.step_seconds * static_cast<double>(config_.steps);
  result.peak_bytes = peak_memory(device_);
  return result;
}

}  // namespace oasis::train

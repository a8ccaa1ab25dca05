#include "train/loop/train_step.h"

#include <ATen/ATen.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "checkpoint/buffers.h"
#include "core/clock.h"
#include "core/interrupt.h"
#include "core/memory.h"
#include "core/short_list.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/config/sections.h"
#include "train/kinds/run_kind.h"
#include "train/loader_plan.h"
#include "train/parameter_groups.h"
#include "train/sharpness.h"

namespace oasis::train {
namespace {

/// The name prefix of the losses' buffers in rank 0's shard of a checkpoint.
constexpr const char* kLossBufferPrefix = "loss_buffer.";

}  // namespace

TrainStep::TrainStep(const TrainConfig& config, std::shared_ptr<const data::SampleSource> source,
                     c10::Device device, std::shared_ptr<Comm> comm, const Extensions& extensions,
                     const StoredRun& run)
    : config_(config),
      source_(std::move(source)),
      device_(device),
      comm_(std::move(comm)),
      early_plan_(config.kind->plan_step(config, device, *comm_)),
      objective_(config, device, extensions, early_plan_, /*warns=*/comm_->rank() == 0, run),
      composition_(parameters_, extensions, !objective_.custom_terms().empty(),
                   /*warns=*/comm_->rank() == 0, objective_.bases()) {
  require_divisible_batch(config, comm_->world());
  if (const auto changes = adapter_changes_since_start(config);
      !changes.empty() && comm_->rank() == 0) {
    log::info("changed since the start model: {}", changes);
  }
  const Recompute stated =
      config.recompute == Recompute::automatic ? Recompute::off : config.recompute;
  const TrainingPlan plan = early_plan_.value_or(TrainingPlan{stated, optimizer_.offloads()});
  model().apply_memory_savings({.checkpoint_dit = plan.recompute != Recompute::off,
                                .checkpoint_decoder = plan.recompute == Recompute::all,
                                .offload = plan.offload});
}

AdamW TrainStep::make_optimizer() {
  objective_.share_losses(*comm_);  // The optimizer copies the parameters.
  const AdamWOptions& options = config_.optimizer;
  auto rules =
      assign_update_rules(parameters_, options, parameters_.size() - model().trained().size());
  if (comm_->rank() == 0) report_groups(parameters_, options.groups, config_.steps);
  StatePlacement placement;
  placement.offload =
      (early_plan_ ? *early_plan_ : plan_training(parameters_, config_, device_, *comm_)).offload;
  return {parameters_, std::move(rules), options, comm_, placement, objective_.take_unrounded()};
}

nn::NamedTensors TrainStep::find_changing_buffers() const {
  nn::NamedTensors buffers = model().stored_buffers();
  for (const auto& buffer : loss_buffers_.all()) buffers.push_back(buffer);
  if (config_.adapter.empty()) return buffers;
  for (const auto& frozen : model().frozen()) {
    std::erase_if(buffers, [&](const auto& item) { return item.second.is_same(frozen.second); });
  }
  return buffers;
}

at::Tensor TrainStep::buffer_bytes() const {
  nn::NamedTensors buffers = model().stored_buffers();
  for (const auto& buffer : loss_buffers_.all()) buffers.push_back(buffer);
  return BufferSnapshot(buffers, at::kCPU).bytes();
}

std::int64_t TrainStep::peak_memory() const {
  if (device_.is_cpu()) return process_memory("VmHWM");
  const auto index = device_.has_index() ? device_.index() : c10::DeviceIndex{0};
  return at::getDeviceAllocator(device_.type())->getDeviceStats(index).allocated_bytes[0].peak;
}

void TrainStep::start_loader(std::int64_t steps_done) {
  const std::uint64_t global = config_.global_batch, local = global / comm_->world();
  const std::uint64_t first = steps_done * global + comm_->rank() * local;
  const data::LoaderOptions options{config_.data.threads,
                                    config_.data.ahead,
                                    device_.is_cuda(),
                                    static_cast<std::uint64_t>(config_.data.repeats),
                                    global,
                                    local,
                                    /*for_training=*/true};
  loader_ = std::make_unique<data::SampleLoader>(
      source_, [=](std::uint64_t n) { return first + n / local * global + n % local; }, options);
}

checkpoint::StateDict TrainStep::shard() const {
  checkpoint::StateDict state = optimizer_.shard();
  if (comm_->rank() != 0) return state;
  for (const auto& [name, buffer] : model().stored_buffers()) {
    state[kBufferPrefix + name] = buffer.detach().contiguous();
  }
  for (const auto& [name, buffer] : loss_buffers_.to_save()) {
    state[kLossBufferPrefix + name] = buffer.contiguous();
  }
  return state;
}

void TrainStep::restore(const TrainingState& saved) {
  optimizer_.restore(saved.shards, saved.step);
  const std::string folder = config_.output / "checkpoints" / checkpoint_name(saved.step);
  const checkpoint::StateDict& shard = saved.shards.front();
  checkpoint::load_buffers(model().stored_buffers(), checkpoint::below_prefix(shard, kBufferPrefix),
                           folder);
  loss_buffers_.restore(checkpoint::below_prefix(shard, kLossBufferPrefix), folder);
}

void TrainStep::use_result_weights() {
  optimizer_.write_parameters(config_.optimizer.ema_decay ? "ema" : "master");
  objective_.round_as_stored(true);
}

void TrainStep::use_training_weights() {
  objective_.round_as_stored(false);
  optimizer_.write_parameters("master");
}

MakeUpscaler TrainStep::result_upscaler() {
  const UpscalerFrom& build = objective_.upscaler_from();
  if (!build) return make_upscaler();
  return std::bind_front(build, optimizer_.gather(config_.optimizer.ema_decay ? "ema" : "master",
                                                  /*everywhere=*/true));
}

bool TrainStep::has_user_code() const {
  return !objective_.custom_terms().empty() || !config_.adapter.empty();
}

TrainStep::Passes TrainStep::run_passes(std::int64_t steps_done, std::int64_t decoded,
                                        DeviceValues& values) {
  const BufferSnapshot before(changing_buffers_, device_);
  const std::int64_t count = config_.global_batch / comm_->world() / config_.micro_batch;
  std::exception_ptr failure;
  model().set_training_mode(true);
  for (std::int64_t i = 0; i < count; ++i) {
    // Reentrant gradient checkpointing in a custom loss or an adapter delivers a parameter's
    // gradient in parts, so no bucket is known to be complete before the backward pass ends.
    gradients_.begin(i == 0, i + 1 == count && !has_user_code());
    std::vector<data::TrainingSample> samples(config_.micro_batch);
    try {
      for (data::TrainingSample& sample : samples) sample = loader_->next();
    } catch (const std::exception&) {
      failure = std::current_exception();
      break;
    }
    objective_.backward(samples, steps_done, 1.0 / static_cast<double>(count), i < decoded, values);
  }
  model().set_training_mode(false);
  // A rank that failed to load a sample must still join the gradient all-reduce, since the other
  // ranks are waiting for it.
  at::Tensor mean = gradients_.finish();
  changing_buffers_ = find_changing_buffers();  // A loss may have replaced a buffer's tensor.
  const BufferSnapshot updated(changing_buffers_, device_);
  before.restore();
  share_failure(*comm_, failure, "load its data");
  return {mean, updated};
}

bool TrainStep::has_finite_gradient(std::int64_t steps_done) {
  DeviceValues unused;
  const std::int64_t step = config_.optimizer.next_model_step(steps_done);
  return optimizer_.takes(run_passes(step, /*decoded=*/0, unused).gradient);
}

StepResult TrainStep::run(std::int64_t steps_done, std::int64_t decoded) {
  const auto start = std::chrono::steady_clock::now();
  const double waited_before = loader_->waited();
  const AdamWOptions& options = config_.optimizer;
  DeviceValues values;
  auto [gradient, buffers] = run_passes(steps_done, decoded, values);
  const bool updates_model = options.updates_model(steps_done);
  composition_.add_step(updates_model, objective_.take_custom_names());
  if (!updates_model) gradient.slice(0, 0, element_count(model().trained())).zero_();
  values.merge(part_gradients_.norms(gradient));
  if (has_user_code()) optimizer_.adopt_user_changes();
  const std::set<std::size_t> unused = unused_parameters();
  if (updates_model) watch_adapter(unused);
  const StepReport update = optimizer_.step(gradient, unused);
  if (!update.skipped) buffers.broadcast(*comm_);

  StepResult result = reduce_over_ranks(values, loader_->waited() - waited_before);
  if (updates_model) objective_.end_model_step(steps_done);
  LogRow& row = result.row;
  for (const std::string& part : part_gradients_.silent(updates_model ? row : LogRow())) {
    if (comm_->rank() != 0) continue;
    log::warn(
        "for {} steps almost no gradient has reached '{}': later layers ignore its output, so it "
        "no longer learns (docs/runs.md, \"What a healthy run looks like\")",
        PartGradients::patience, part);
  }
  row["rate"] = update.rate;
  if (options.muon_rate > 0) row["muon_rate"] = update.rate * options.muon_rate / options.rate.base;
  if (options.adapter_rate)
    row["adapter_rate"] = options.rate.at(steps_done, *options.adapter_rate);
  row["grad_norm"] = update.grad_norm;
  if (options.critic) {
    row["critic_rate"] = options.rate.at(steps_done, options.critic->rate);
    row["critic_grad_norm"] = update.critic_grad_norm;
  }
  result.finite = !update.skipped;
  result.updates_model = updates_model;
  result.moved_model = update.moved_model;
  // On the CPU, report RssAnon. It excludes memory-mapped sample files, which the kernel can evict.
  result.memory = device_.is_cpu() ? process_memory("RssAnon") : peak_memory();
  result.seconds = seconds_since(start);
  return result;
}

std::set<std::size_t> TrainStep::unused_parameters() const {
  const std::size_t first_of_losses =
      objective_.custom_terms().empty() ? parameters_.size() : model().trained().size();
  std::vector<std::size_t> of_user;
  std::string used;
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    const bool of_adapter =
        !config_.adapter.empty() && parameters_[i].first.starts_with("adapter.");
    if (i < first_of_losses && !of_adapter) continue;
    of_user.push_back(i);
    used += gradients_.has_any(i) ? '1' : '0';
  }
  if (of_user.empty()) return {};
  const std::vector<std::string> of_ranks = comm_->all_gather_text(used);
  std::set<std::size_t> unused;
  for (std::size_t i = 0; i < used.size(); ++i) {
    const auto uses = [i](const std::string& of_rank) { return of_rank[i] == '1'; };
    if (std::ranges::none_of(of_ranks, uses)) unused.insert(of_user[i]);
  }
  return unused;
}

void TrainStep::watch_adapter(const std::set<std::size_t>& unused) {
  if (config_.adapter.empty() || comm_->rank() != 0) return;
  if (++watched_steps_ == 1) never_used_ = unused;
  std::erase_if(never_used_, [&](std::size_t i) { return !unused.contains(i); });
  if (watched_steps_ != PartGradients::patience) return;
  std::vector<std::string> names;
  bool is_any_used = false;
  for (std::size_t i = 0; const auto& [name, parameter] : parameters_) {
    const bool is_used = !never_used_.contains(i++);
    // A user's callback may have frozen a parameter for a while.
    if (!name.starts_with("adapter.") || !parameter.requires_grad()) continue;
    is_any_used = is_any_used || is_used;
    if (!is_used) names.push_back(name);
  }
  if (names.empty() || !is_any_used) return;  // `PartGradients` reports a wholly unused adapter.
  log::warn(
      "for {} steps no gradient has reached {}. Check that a hook uses these parameters, and that "
      "it is named after_projector, after_block or after_step; freeze those that are unused on "
      "purpose",
      PartGradients::patience, short_list(names, 6));
}

// Combines the logged values, signals and save requests of all ranks. They are packed into one
// tensor, so that this takes only one all-reduce and one copy to the host.
StepResult TrainStep::reduce_over_ranks(const DeviceValues& values, double waited) const {
  const std::vector<double> events = {waited, static_cast<double>(pending_signal() == SIGTERM),
                                      static_cast<double>(pending_signal() == SIGINT),
                                      static_cast<double>(take_save_request())};
  std::vector<at::Tensor> all;
  for (const auto& item : values) {
    // A custom loss may return a scalar on the CPU.
    all.push_back(item.second.to(device_, at::kDouble, /*non_blocking=*/true).reshape({-1}));
  }
  all.push_back(at::tensor(events, at::kDouble).to(device_, /*non_blocking=*/true));
  at::Tensor sums = at::cat(all);
  comm_->all_reduce_sum(sums);
  sums = sums.cpu();

  const double* next = sums.const_data_ptr<double>();
  StepResult result;
  for (const auto& item : values) result.row[item.first] = *next++ / comm_->world();
  result.waited = next[0] / comm_->world();
  result.signal = next[1] > 0 ? SIGTERM : next[2] > 0 ? SIGINT : 0;
  result.save_requested = next[3] > 0;
  if (const auto weight = result.row.extract(kGainWeight)) {
    const double gain = result.row.extract(kWeightedGain).mapped() / weight.mapped();
    result.row["gain_db"] = gain;
    if (weight.mapped() * comm_->world() >= kFlatWeight) result.gain_db = gain;
  }
  return result;
}

}  // namespace oasis::train

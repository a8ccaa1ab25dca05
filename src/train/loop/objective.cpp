#include "train/loop/objective.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "core/precision.h"
#include "model/bicubic_x4.h"
#include "oasis/core/error.h"
#include "train/extensions.h"
#include "train/kinds/run_kind.h"
#include "train/loop/buffer_snapshot.h"
#include "train/loop/unregistered_tensors.h"
#include "train/module_term.h"
#include "train/sample_draws.h"

namespace oasis::train {
namespace {

/// The IDs of the independent random streams that are drawn for each sample. Changing an ID changes
/// the random numbers, and so the weights that a given seed trains.
enum DrawPurpose : std::uint32_t {
  kLpipsDraws = 0x6c706970U,
  kModelDraws = 0x6672616dU,
  kShiftDraws = 0x73686966U,
  kConditionDraws = 0x636f6e64U,
  kSeedDraws = 0x75736572U
};

at::Tensor clean_lq(const data::TrainingSample& sample) {
  const std::int64_t scale = sample.hq.size(-1) / sample.lq.size(-1);
  return model::bicubic_downscale(sample.hq.unsqueeze(0), scale)[0].clamp(-1, 1);
}

MicroBatch collate(const std::vector<data::TrainingSample>& samples, const TrainConfig& config,
                   c10::Device device) {
  const auto upload = [device](const at::Tensor& x) { return x.to(device, /*non_blocking=*/true); };
  const auto positions = static_cast<std::uint32_t>(config.loss.shift + 1);
  MicroBatch batch;
  std::vector<at::Tensor> lq, hq;
  const data::TrainingSample& first = samples.front();
  for (const data::TrainingSample& sample : samples) {
    if (sample.hq.sizes() != first.hq.sizes()) {
      throw Error(ExitCode::usage,
                  fmt::format("{} and {} differ in size or length, and so cannot share a "
                              "micro-batch: crop them alike, or set batch.micro to 1",
                              first.origin, sample.origin));
    }
    lq.push_back(upload(is_drawn_clean(config, sample.uid) ? clean_lq(sample) : sample.lq));
    hq.push_back(upload(sample.hq));
    batch.uids.push_back(sample.uid);
    batch.lpips_draws.push_back(draw(config, sample.uid, kLpipsDraws));
    batch.model_draws.push_back(draw(config, sample.uid, kModelDraws));
    const PhiloxCounter shift = draw(config, sample.uid, kShiftDraws);
    if (positions > 1) batch.shifts.push_back({shift[0] % positions, shift[1] % positions});
    batch.condition_draws.push_back(draw(config, sample.uid, kConditionDraws)[0] / 4294967296.0);
  }
  batch.lq = at::stack(lq);
  batch.hq = at::stack(hq);
  const PhiloxCounter seed = draw(config, first.uid, kSeedDraws);
  batch.seed = std::uint64_t{seed[1]} << 32 | seed[0];
  return batch;
}

void require_shape_of_target(const StepPrediction& pass, bool needs_video) {
  const at::Tensor &video = pass.output.video, &target = pass.targets.front().frames;
  const bool latent_suffices = pass.output.latent.defined() && !needs_video;
  if (video.defined() ? video.sizes() == target.sizes() : latent_suffices) return;
  throw Error(fmt::format("the model's output is [{}], but its target is [{}]",
                          fmt::join(video.sizes(), ", "), fmt::join(target.sizes(), ", ")));
}

}  // namespace

Objective::Objective(const TrainConfig& config, c10::Device device, const Extensions& extensions,
                     const std::optional<TrainingPlan>& plan, bool warns, const StoredRun& run)
    : config_(config),
      device_(device),
      checks_graph_(warns),
      term_check_(warns && extensions.losses ? std::optional(LossTermCheck()) : std::nullopt),
      loss_(config.loss, device, precision_from(config.precision, device),
            make_custom_losses(extensions, config, device)),
      adapter_record_(config, run, device, /*leads=*/warns),
      result_check_(config, device, extensions, /*is_active=*/warns),
      trained_(config.kind->make_model(config, device, result_check_.observed_extensions())) {
  loss_.set_velocity(trained_.velocity);
  loss_.set_adapter(trained_.adapter);
  loss_.set_recompute((plan ? plan->recompute : config.recompute) == Recompute::all);
}

AdamW::Parameters Objective::find_parameters() const {
  AdamW::Parameters all = model().trained();
  for (const auto& parameter : loss_.trained()) {
    if (!config_.adapter.empty() && parameter.first.starts_with("adapter.")) {
      throw Error(ExitCode::usage, fmt::format("the parameter '{}' of a loss needs another prefix, "
                                               "since this one names the model's adapter",
                                               parameter.first));
    }
    all.push_back(parameter);
  }
  return checked_parameters(std::move(all), device_);
}

void Objective::share_losses(Comm& comm) const {
  if (comm.world() == 1) return;
  for (const auto& term : loss_.custom_terms()) {
    for (const nn::NamedTensors& tensors :
         {term->trained(), term->buffers(), term->frozen_buffers(), term->frozen()}) {
      // One tensor at a time, since a copy of a whole teacher may not fit on the device.
      for (const auto& tensor : tensors) BufferSnapshot({tensor}, device_).broadcast(comm);
    }
  }
}

MicroBatch Objective::make_batch(const std::vector<data::TrainingSample>& samples,
                                 std::int64_t step) const {
  MicroBatch batch = collate(samples, config_, device_);
  batch.step = step;
  batch.updates_model = config_.optimizer.updates_model(step);
  // A user's losses and adapter may draw noise and dropout from the default generator.
  if (config_.supplied.losses || !config_.adapter.empty()) at::manual_seed(batch.seed);
  return batch;
}

StepPrediction Objective::predict(const MicroBatch& batch) {
  const at::AutoGradMode gradients(batch.updates_model);
  StepPrediction pass = batch.updates_model ? trained_.pass(batch) : trained_.critic_pass(batch);
  require_shape_of_target(
      pass, batch.updates_model ? config_.loss.needs_video() : config_.loss.adversarial > 0);
  if (batch.updates_model && std::exchange(checks_graph_, false)) {
    warn_of_unregistered_tensors(pass.output, model(), parameters());
  }
  return pass;
}

void Objective::backward(const std::vector<data::TrainingSample>& samples, std::int64_t step,
                         double fraction, bool with_gain, DeviceValues& values) {
  const MicroBatch batch = make_batch(samples, step);
  const StepPrediction pass = predict(batch);
  std::vector<LossValue> custom;
  bool has_gradient = false;
  const auto backpropagate = [&](const at::Tensor& loss) {
    if (term_check_ && batch.updates_model) {
      term_check_->add(custom, pass.output, model(), parameters());
    }
    custom.clear();
    if (!loss.requires_grad()) return;
    (loss * fraction).backward();
    has_gradient = true;
  };
  auto [total, terms] = loss_.forward(pass, batch, &custom);  // the paper's eq. 11
  result_check_.set_sample(batch.lq);
  adapter_record_.set_sample(batch.lq);
  backpropagate(total);
  for (const auto& term : loss_.custom_terms()) {
    if (!follows_backward(*term)) continue;
    const at::Tensor own = loss_.forward_of(*term, pass, batch, terms, &custom);
    backpropagate(own);
    total = total.detach() + own.detach();
  }
  if (!has_gradient && batch.updates_model) {
    throw Error("no term of the loss depends on a trained parameter");
  }

  if (batch.updates_model) add_value(values, "loss", fraction * total.detach());
  for (const auto& [name, value] : terms) add_value(values, "loss/" + name, fraction * value);
  // Measure the PSNR gain over bicubic. This may run the decoder, so it comes after the backward
  // pass has freed the DiT's activations.
  add_gains(values, trained_, pass, batch, /*may_decode=*/with_gain);
}

void Objective::end_model_step(std::int64_t step) {
  if (std::exchange(has_updated_model_, true)) return;
  if (term_check_)
    term_check_->report(/*is_first_update=*/step == config_.optimizer.next_model_step(0));
  term_check_.reset();
  for (const auto& term : loss_.custom_terms()) term->after_first_update();
}

}  // namespace oasis::train

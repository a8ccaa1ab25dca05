#include "train/loop/objective.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/precision.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "train/extensions.h"
#include "train/sample_draws.h"
#include "train/sharpness.h"
#include "train/start_model.h"

namespace oasis::train {
namespace {

/// The independent random streams of a sample. Changing a value changes every run's weights.
enum DrawPurpose : std::uint32_t {
  kLpipsDraws = 0x6c706970U,
  kModelDraws = 0x6672616dU,
  kShiftDraws = 0x73686966U,
  kConditionDraws = 0x636f6e64U,
  kSeedDraws = 0x75736572U
};

/// A micro-batch on the device, with the random draws of each sample.
struct MicroBatch {
  at::Tensor lq, hq;
  at::Tensor condition;  ///< 1 where the decoder sees the LQ frames; undefined if it always does
  Shifts shifts;         ///< of the crops that LPIPS and the discriminator see
  std::vector<PhiloxCounter> lpips_draws, model_draws;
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
  std::vector<float> condition;
  for (const data::TrainingSample& sample : samples) {
    lq.push_back(upload(is_drawn_clean(config, sample.uid) ? clean_lq(sample) : sample.lq));
    hq.push_back(upload(sample.hq));
    batch.lpips_draws.push_back(draw(config, sample.uid, kLpipsDraws));
    batch.model_draws.push_back(draw(config, sample.uid, kModelDraws));
    const PhiloxCounter shift = draw(config, sample.uid, kShiftDraws);
    if (positions > 1) batch.shifts.push_back({shift[0] % positions, shift[1] % positions});
    const double uniform = draw(config, sample.uid, kConditionDraws)[0] / 4294967296.0;
    condition.push_back(uniform < config.condition_dropout ? 0 : 1);
  }
  batch.lq = at::stack(lq);
  batch.hq = at::stack(hq);
  if (config.condition_dropout > 0) batch.condition = upload(at::tensor(condition));
  return batch;
}

void require_shape_of_target(const StepPrediction& step, bool needs_video) {
  const at::Tensor& video = step.output.video;
  const bool latent_suffices = step.output.latent.defined() && !needs_video;
  if (video.defined() ? video.sizes() == step.hq.sizes() : latent_suffices) return;
  throw Error(fmt::format("the model's output is [{}], but its target is [{}]",
                          fmt::join(video.sizes(), ", "), fmt::join(step.hq.sizes(), ", ")));
}

void add_value(DeviceValues& values, const std::string& name, const at::Tensor& value) {
  at::Tensor& sum = values[name];
  sum = sum.defined() ? sum + value : value;
}

/// Adds each sample's PSNR over bicubic upscaling, weighted by its detail as in validation.
void add_gains(DeviceValues& values, const at::Tensor& video, const at::Tensor& lq,
               const at::Tensor& hq) {
  const at::NoGradGuard no_grad;
  const auto error = [&hq](const at::Tensor& frames) {
    return (frames.to(at::kFloat) - hq).square().mean({1, 2, 3, 4}).clamp_min(1e-10);
  };
  const at::Tensor bicubic_error = error(model::bicubic_upscale(lq, hq.size(-1) / lq.size(-1)));
  const at::Tensor gains = 10 * at::log10(bicubic_error / error(video));
  for (std::int64_t i = 0; i < hq.size(0); ++i) {
    const at::Tensor weight = detail_weights(hq[i]).mean();
    add_value(values, kWeightedGain, weight * gains[i]);
    add_value(values, kGainWeight, weight);
  }
}

}  // namespace

Objective::Objective(const TrainConfig& config, c10::Device device, const Extensions& extensions,
                     const std::optional<TrainingPlan>& plan)
    : config_(config),
      device_(device),
      has_callback_(extensions.on_step != nullptr),
      loss_(config.loss, device, precision_from(config.precision, device),
            make_custom_losses(extensions, config, device)),
      trained_(make_trainable_model(config, device, extensions)) {
  loss_.set_velocity(trained_.velocity);
  loss_.set_recompute((plan ? plan->recompute : config.recompute) == Recompute::all);
  if (!plan) return;
  const model::ModelDescription start = describe_start(config);
  if (config.condition_dropout > 0 && !start.decoder->sees_lq()) {
    throw Error(ExitCode::usage,
                fmt::format("train.condition_dropout needs a decoder conditioned on the LQ frames, "
                            "which the {} decoder of {} is not: remove the key",
                            start.decoder->kind(), config.start.string()));
  }
  if (config.distil) {
    distiller_ = std::make_unique<Distiller>(*config.distil, start, device,
                                             precision_from(config.precision, device));
  }
}

AdamW::Parameters Objective::parameters() const {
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

void Objective::backward(const std::vector<data::TrainingSample>& samples, std::int64_t step,
                         double fraction, bool with_gain, DeviceValues& values) {
  const MicroBatch batch = collate(samples, config_, device_);
  // Pretraining and a user's own code draw noise and dropout from the default generator.
  if (config_.supplied.model || config_.supplied.losses || !config_.adapter.empty() ||
      config_.pretrain != Pretraining::off) {
    const PhiloxCounter seed = draw(config_, samples.front().uid, kSeedDraws);
    at::manual_seed(std::uint64_t{seed[1]} << 32 | seed[0]);
  }
  const bool updates_model = config_.optimizer.updates_model(step);
  const bool critic_only = !updates_model && !has_callback_;
  loss_.set_step(step, updates_model, critic_only);
  loss_.set_lpips_draws(batch.lpips_draws);
  at::Tensor undecoded;
  const auto [total, terms] = [&] {
    if (distiller_) return distiller_->loss(model(), loss_, batch.lq, batch.hq, batch.shifts);
    const StepPrediction pass = [&] {
      const at::AutoGradMode gradients(updates_model);
      const ForwardPass& forward = critic_only ? trained_.critic_pass : trained_.pass;
      return forward(batch.lq, batch.hq, batch.condition, batch.model_draws);
    }();
    require_shape_of_target(
        pass, critic_only ? config_.loss.adversarial > 0 : config_.loss.needs_video());
    if (pass.output.video.defined()) {
      add_gains(values, pass.output.video, pass.lq, pass.hq);
    } else if (config_.trains_oasis()) {
      undecoded = pass.output.latent;
    }
    return loss_.forward(pass.output, pass.hq, pass.target_latent, batch.shifts, pass.lq,
                         pass.terms, pass.lq_latent);
  }();
  if (total.requires_grad()) {
    (total * fraction).backward();
  } else if (updates_model) {
    throw Error("no term of the loss depends on a trained parameter");
  }
  if (!critic_only) add_value(values, "loss", fraction * total.detach());
  for (const auto& [name, value] : terms) add_value(values, "loss/" + name, fraction * value);
  if (!with_gain || !undecoded.defined()) return;
  // The backward pass has freed the DiT's activations, which leaves their memory to the decoder.
  const at::NoGradGuard no_grad;
  add_gains(values, model().decode_latent(undecoded, batch.lq), batch.lq, batch.hq);
}

}  // namespace oasis::train

#include "train/training_loss.h"

#include <ATen/ATen.h>
#include <c10/util/Type.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <optional>

#include "checkpoint/weights_file.h"
#include "core/gpu_memory.h"
#include "flow/dis_flow.h"
#include "flow/raft.h"
#include "losses/picture_loss.h"
#include "losses/warp_loss.h"
#include "nn/recompute.h"
#include "oasis/core/error.h"
#include "train/lpips_sampling.h"

namespace oasis::train {
namespace {

std::unique_ptr<flow::FlowEstimator> make_flow(const LossConfig& config, c10::Device device) {
  if (config.warp == 0) return nullptr;
  if (config.flow == FlowKind::raft) {
    return flow::Raft::from_file(config.raft.string(), at::TensorOptions().device(device));
  }
  return std::make_unique<flow::DisFlow>();
}

// [B, 3, T, H, W] to frames [B*T, 3, H, W].
at::Tensor as_frames(const at::Tensor& video) { return video.transpose(1, 2).flatten(0, 1); }

std::unique_ptr<losses::Lpips> make_lpips(const LossConfig& config,
                                          const at::TensorOptions& options) {
  if (!config.lpips) return nullptr;
  auto lpips = std::make_unique<losses::Lpips>(*config.lpips, options);
  lpips->load(checkpoint::load_weights(config.lpips_trunk),
              checkpoint::load_weights(config.lpips_linear), "LPIPS");
  return lpips;
}

/// With `sums`, the factor that turns the mean over a sample's elements into their sum; else 1.
double sum_factor(bool sums, const at::Tensor& batch) {
  const std::int64_t elements = batch.numel() / batch.size(0);
  return sums ? static_cast<double>(elements) : 1.0;
}

/// A term without parameters.
class FunctionTerm final : public LossTerm {
 public:
  using Function = std::function<std::vector<LossValue>(const LossInputs&)>;
  explicit FunctionTerm(Function function, std::string name = {})
      : function_(std::move(function)), name_(std::move(name)) {}
  std::vector<LossValue> forward(const LossInputs& in) const override { return function_(in); }
  const std::string& name() const { return name_; }

 private:
  Function function_;
  std::string name_;
};

/// Eq. 8.
LossValue latent_value(const LossConfig& config, const LossInputs& in) {
  const auto wide = in.latent.scalar_type() == at::kDouble ? at::kDouble : at::kFloat;
  return {"latent", losses::mean_squared_error(in.latent.to(wide), in.target_latent.to(wide)),
          config.latent * sum_factor(config.sums, in.latent)};
}

/// The pixel term of eq. 9.
LossValue pixel_value(const LossConfig& config, const LossInputs& in) {
  if (config.pixel == PixelLoss::psnr) {
    return {"pixel", losses::psnr_loss(in.video, in.hq, config.psnr_epsilon, config.psnr_luma),
            config.pixel_weight};
  }
  return {"pixel",
          config.pixel == PixelLoss::mse ? losses::mean_squared_error(in.video, in.hq)
                                         : losses::charbonnier(in.video, in.hq),
          config.pixel_weight * sum_factor(config.sums, in.video)};
}

/// Eq. 10; nothing for single frames. The ground truth's own value is only logged: a model far
/// below it has bought temporal consistency with blur.
class WarpTerm final : public LossTerm {
 public:
  WarpTerm(LossConfig config, std::unique_ptr<flow::FlowEstimator> flow)
      : config_(std::move(config)), flow_(std::move(flow)) {}

  std::vector<LossValue> forward(const LossInputs& in) const override {
    if (in.video.size(2) < 2) return {};
    const auto flows = flow_->estimate(in.hq.transpose(1, 2));
    const auto loss_of = [&](const at::Tensor& video) {
      return losses::warp_loss(video, flows.forward, flows.backward, config_.warp_options);
    };
    return {
        {"warp", loss_of(in.video), config_.warp * sum_factor(config_.sums, in.video.select(2, 0))},
        {"warp_truth", loss_of(in.hq.to(in.video.scalar_type())), 0}};
  }

 private:
  LossConfig config_;
  std::unique_ptr<flow::FlowEstimator> flow_;
};

void check_loss_value(const LossValue& part, const LossParts& earlier) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  const auto is_taken = [&part](const auto& other) { return other.first == part.name; };
  if (part.name.empty() || !std::ranges::all_of(part.name, is_plain) || part.name == "gain_db" ||
      std::ranges::any_of(earlier, is_taken)) {
    throw Error(
        ExitCode::usage,
        fmt::format("loss term '{}': its name must be unique, and consist of letters, digits "
                    "and underscores",
                    part.name));
  }
  if (!part.value.defined() || part.value.dim() != 0) {
    throw Error(ExitCode::usage,
                fmt::format("loss term '{}' is not a scalar: reduce it with mean()", part.name));
  }
}

/// LibTorch's error for an undefined tensor names neither the term nor the input, so this adds
/// both.
std::vector<LossValue> custom_values(const LossTerm& term, const LossInputs& in) try {
  return term.forward(in);
} catch (const c10::Error& error) {
  std::vector<const char*> undefined;
  if (!in.video.defined()) undefined.push_back("video (see ExtensionNeeds::frames)");
  if (!in.latent.defined()) undefined.push_back("latent");
  if (!in.target_latent.defined()) {
    undefined.push_back("target_latent (see ExtensionNeeds::target_latent)");
  }
  if (!in.lq_latent.defined()) undefined.push_back("lq_latent");
  if (undefined.empty() || is_out_of_memory(error)) throw;
  const auto* function = dynamic_cast<const FunctionTerm*>(&term);
  C10_THROW_ERROR(
      Error, fmt::format("loss term '{}' failed, and these of its inputs are undefined: {}. {}",
                         function ? function->name() : c10::demangle(typeid(term).name()),
                         fmt::join(undefined, ", "), error.msg()));
}

}  // namespace

/// LPIPS and the adversarial loss, which look at the same shifted frames. Either may be absent.
class PerceptualTerms final : public LossTerm {
 public:
  PerceptualTerms(LossConfig config, std::unique_ptr<losses::Lpips> lpips,
                  std::optional<Discriminator> discriminator)
      : config_(std::move(config)),
        lpips_(std::move(lpips)),
        discriminator_(std::move(discriminator)) {}

  void set_recompute(bool on) { recompute_ = on; }
  void set_critic_only(bool on) { critic_only_ = on; }
  void set_draws(std::vector<PhiloxCounter> draws) { draws_ = std::move(draws); }

  std::vector<LossValue> forward(const LossInputs& in) const override;

  nn::NamedTensors trained() const override {
    return discriminator_ ? discriminator_->parameters() : nn::NamedTensors{};
  }

 private:
  at::Tensor shifted(const at::Tensor& video, const Shifts& shifts) const;
  at::Tensor lpips_term(const at::Tensor& video, const at::Tensor& hq) const;

  LossConfig config_;
  std::unique_ptr<losses::Lpips> lpips_;
  std::optional<Discriminator> discriminator_;
  std::vector<PhiloxCounter> draws_;
  bool recompute_ = false;
  bool critic_only_ = false;
};

at::Tensor PerceptualTerms::shifted(const at::Tensor& video, const Shifts& shifts) const {
  if (shifts.empty()) return video;
  std::vector<at::Tensor> samples = video.unbind();
  for (std::size_t i = 0; i < samples.size(); ++i) {
    for (const int axis : {0, 1}) {
      const std::int64_t size = video.size(3 + axis) - config_.shift;
      samples[i] = samples[i].narrow(2 + axis, shifts[i][axis], size);
    }
  }
  return at::stack(samples);
}

at::Tensor PerceptualTerms::lpips_term(const at::Tensor& video, const at::Tensor& hq) const {
  const at::Tensor frames = as_frames(sample_for_lpips(config_, video, draws_));
  const at::Tensor reference = as_frames(sample_for_lpips(config_, hq, draws_));
  if (!recompute_) return lpips_->forward(frames, reference).mean();
  constexpr std::int64_t at_once = 4;
  at::Tensor sum = at::zeros({}, frames.options());
  for (std::int64_t first = 0; first < frames.size(0); first += at_once) {
    const std::int64_t count = std::min(at_once, frames.size(0) - first);
    const at::Tensor target = reference.narrow(0, first, count);
    sum = sum + nn::recompute(
                    [this, target](const std::vector<at::Tensor>& in) {
                      return lpips_->forward(in[0], target).sum();
                    },
                    {frames.narrow(0, first, count)});
  }
  return sum / static_cast<double>(frames.size(0));
}

std::vector<LossValue> PerceptualTerms::forward(const LossInputs& in) const {
  const at::Tensor seen = shifted(in.video, in.shifts), reference = shifted(in.hq, in.shifts);
  std::vector<LossValue> values;
  if (lpips_ && !critic_only_) {
    values.push_back({"lpips", lpips_term(seen, reference), config_.lpips_weight});
  }
  if (!discriminator_) return values;
  const Discriminator& discriminator = *discriminator_;
  const auto mistaken = [&](const at::Tensor& frames, bool real, bool learns) {
    const at::Tensor verdict = discriminator.judge(as_frames(frames), learns);
    return at::softplus(real ? -verdict : verdict).mean();
  };
  if (!critic_only_) {
    values.push_back({"adversarial", mistaken(seen, true, false), config_.adversarial});
  }
  const at::Tensor own = mistaken(seen.detach(), false, true) + mistaken(reference, true, true);
  values.push_back({.name = "discriminator", .value = own, .auxiliary = true});
  return values;
}

std::shared_ptr<const LossTerm> make_loss_term(std::string name, double weight,
                                               std::function<at::Tensor(const LossInputs&)> loss) {
  auto values = [name, weight, function = std::move(loss)](const LossInputs& in) {
    return std::vector<LossValue>{{name, function(in), weight}};
  };
  return std::make_shared<FunctionTerm>(std::move(values), std::move(name));
}

TrainingLoss::TrainingLoss(const LossConfig& config, c10::Device device, c10::ScalarType precision,
                           const LossTerms& custom)
    : custom_(custom) {
  auto flow = make_flow(config, device);
  auto lpips = make_lpips(config, at::TensorOptions().device(device).dtype(precision));
  std::optional<Discriminator> discriminator;
  if (config.adversarial > 0) discriminator.emplace(config.discriminator, device);
  if (lpips || discriminator) {
    perceptual_ =
        std::make_shared<PerceptualTerms>(config, std::move(lpips), std::move(discriminator));
  }
  add_builtin_terms(config, std::move(flow));
}

TrainingLoss::TrainingLoss(const LossConfig& config, std::unique_ptr<flow::FlowEstimator> flow,
                           std::unique_ptr<losses::Lpips> lpips) {
  if (lpips)
    perceptual_ = std::make_shared<PerceptualTerms>(config, std::move(lpips), std::nullopt);
  add_builtin_terms(config, std::move(flow));
}

void TrainingLoss::add_builtin_terms(const LossConfig& config,
                                     std::unique_ptr<flow::FlowEstimator> flow) {
  const auto add = [&](LossValue (*value)(const LossConfig&, const LossInputs&)) {
    terms_.push_back(std::make_shared<FunctionTerm>([config, value](const LossInputs& in) {
      return std::vector<LossValue>{value(config, in)};
    }));
  };
  if (config.latent > 0) add(latent_value);
  if (config.pixel != PixelLoss::off) add(pixel_value);
  if (config.gradient > 0) {
    terms_.push_back(make_loss_term("gradient", config.gradient, [](const LossInputs& in) {
      return losses::gradient_loss(in.video, in.hq);
    }));
  }
  if (perceptual_) terms_.push_back(perceptual_);
  if (flow) terms_.push_back(std::make_shared<WarpTerm>(config, std::move(flow)));
}

void TrainingLoss::set_recompute(bool on) {
  if (perceptual_) perceptual_->set_recompute(on);
}

void TrainingLoss::set_step(std::int64_t step, bool updates_model, bool critic_only) {
  step_ = step;
  updates_model_ = updates_model;
  critic_only_ = critic_only;
  if (perceptual_) perceptual_->set_critic_only(critic_only);
}

void TrainingLoss::set_lpips_draws(std::vector<PhiloxCounter> draws) {
  if (perceptual_) perceptual_->set_draws(std::move(draws));
}

AdamW::Parameters TrainingLoss::trained() const {
  AdamW::Parameters all = perceptual_ ? perceptual_->trained() : AdamW::Parameters();
  for (const auto& term : custom_) {
    const nn::NamedTensors own = term->trained();
    all.insert(all.end(), own.begin(), own.end());
  }
  return all;
}

std::pair<at::Tensor, LossParts> TrainingLoss::forward(const TrainableModel::Output& output,
                                                       const at::Tensor& hq,
                                                       const at::Tensor& z_target,
                                                       const Shifts& shifts, const at::Tensor& lq,
                                                       const LossTerms& more,
                                                       const at::Tensor& lq_latent) const {
  const at::Tensor& predicted = output.video.defined() ? output.video : output.latent;
  const auto wide = predicted.scalar_type() == at::kDouble ? at::kDouble : at::kFloat;
  const at::Tensor video = output.video.defined() ? output.video.to(wide) : at::Tensor();
  LossInputs inputs{video, hq, lq, output.latent, z_target, shifts, step_, lq_latent, velocity_};
  inputs.updates_model = updates_model_;
  at::Tensor total = at::zeros({}, predicted.options().dtype(wide));
  LossParts parts;
  const auto add = [&](const std::vector<LossValue>& values) {
    for (const LossValue& part : values) {
      check_loss_value(part, parts);
      const at::Tensor weighted = part.weight * part.value;
      total = total + (part.auxiliary ? weighted - weighted.detach() : weighted);
      parts.emplace_back(part.name, part.value.detach());
    }
  };
  for (const auto& term : terms_) {
    if (!critic_only_ || !term->trained().empty()) add(term->forward(inputs));
  }
  for (const auto& term : custom_) {
    const std::vector<LossValue> values = custom_values(*term, inputs);
    for (const LossValue& value : values) custom_names_.insert(value.name);
    add(values);
  }
  for (const auto& term : more) {
    if (!critic_only_) add(term->forward(inputs));
  }
  return {total, parts};
}

}  // namespace oasis::train

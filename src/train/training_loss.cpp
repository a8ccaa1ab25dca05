#include "train/training_loss.h"

#include <ATen/ATen.h>
#include <c10/util/Type.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/csrc/autograd/variable.h>

#include <algorithm>
#include <cctype>
#include <iterator>

#include "checkpoint/weights_file.h"
#include "core/gpu_memory.h"
#include "core/precision.h"
#include "flow/dis_flow.h"
#include "flow/raft.h"
#include "losses/picture_loss.h"
#include "losses/warp_loss.h"
#include "nn/recompute.h"
#include "oasis/core/error.h"
#include "train/lpips_sampling.h"
#include "train/module_term.h"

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

std::unique_ptr<metrics::Dists> make_dists(const LossConfig& config, c10::Device device) {
  if (config.dists == 0) return nullptr;
  auto dists = std::make_unique<metrics::Dists>(device);
  dists->load(checkpoint::load_weights(config.dists_trunk),
              checkpoint::load_weights(config.dists_head), "loss.dists");
  return dists;
}

/// With `sums`, the factor that turns the mean over a sample's elements into their sum; else 1.
double sum_factor(bool sums, const at::Tensor& batch) {
  const std::int64_t elements = batch.numel() / batch.size(0);
  return sums ? static_cast<double>(elements) : 1.0;
}

/// A term with one value and without parameters.
class FunctionTerm final : public LossTerm {
 public:
  using Function = std::function<at::Tensor(const LossInputs&)>;
  FunctionTerm(std::string name, double weight, Function function)
      : name_(std::move(name)), weight_(weight), function_(std::move(function)) {}
  std::vector<LossValue> forward(const LossInputs& in) const override {
    return {{name_, function_(in), weight_}};
  }
  const std::string& name() const { return name_; }

 private:
  std::string name_;
  double weight_;
  Function function_;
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
  const double weight = config.pixel_weight * sum_factor(config.sums, in.video);
  if (config.pixel == PixelLoss::l1) return {"pixel", (in.video - in.hq).abs().mean(), weight};
  return {"pixel",
          config.pixel == PixelLoss::mse ? losses::mean_squared_error(in.video, in.hq)
                                         : losses::charbonnier(in.video, in.hq),
          weight};
}

/// The mean absolute value of (x[t+1] - x[t]) - (y[t+1] - y[t]). A single frame has no differences,
/// and their sum is then a 0 that is still part of the autograd graph.
at::Tensor frame_difference_loss(const at::Tensor& video, const at::Tensor& hq) {
  const at::Tensor error = video - hq;
  const at::Tensor change = (error.slice(2, 1) - error.slice(2, 0, -1)).abs();
  return video.size(2) > 1 ? change.mean() : change.sum();
}

/// Eq. 10. The ground truth's own value is only logged: a model far below it has bought temporal
/// consistency with blur.
void add_warp_values(std::vector<LossValue>& values, const LossConfig& config,
                     flow::FlowEstimator& flow, const LossInputs& in) {
  const auto flows = flow.estimate(in.hq.transpose(1, 2));
  const auto loss_of = [&](const at::Tensor& video) {
    return losses::warp_loss(video, flows.forward, flows.backward, config.warp_options);
  };
  values.push_back(
      {"warp", loss_of(in.video), config.warp * sum_factor(config.sums, in.video.select(2, 0))});
  values.push_back({"warp_truth", loss_of(in.hq.to(in.video.scalar_type())), 0});
}

/// Crops each sample at its own offset, which is at most `limit`.
at::Tensor shifted_crops(const at::Tensor& video, const Shifts& shifts, std::int64_t limit) {
  if (shifts.empty()) return video;
  std::vector<at::Tensor> samples = video.unbind();
  for (std::size_t i = 0; i < samples.size(); ++i) {
    for (const int axis : {0, 1}) {
      samples[i] = samples[i].narrow(2 + axis, shifts[i][axis], video.size(3 + axis) - limit);
    }
  }
  return at::stack(samples);
}

void add_adversarial_values(std::vector<LossValue>& values, const LossConfig& config,
                            const Discriminator& discriminator, const at::Tensor& video,
                            const at::Tensor& hq, bool critic_only) {
  const auto mistaken = [&](const at::Tensor& frames, bool real, bool learns) {
    const at::Tensor verdict = discriminator.judge(as_frames(frames), learns);
    return at::softplus(real ? -verdict : verdict).mean();
  };
  if (!critic_only) {
    values.push_back({"adversarial", mistaken(video, true, false), config.adversarial});
  }
  const at::Tensor own = mistaken(video.detach(), false, true) + mistaken(hq, true, true);
  values.push_back({.name = "discriminator", .value = own, .auxiliary = true});
}

void check_loss_value(const LossValue& part, bool is_repeated) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  if (part.name.empty() || !std::ranges::all_of(part.name, is_plain) || part.name == "gain_db" ||
      is_repeated) {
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

/// A custom term may change its inputs in place, so it gets copies. Each copy takes the original's
/// place in the autograd graph. A plain clone would be a new branch, on which the other inputs do
/// not depend, and whose hooks see only this term's gradient.
LossInputs copy_for_term(LossInputs in) {
  for (at::Tensor* tensor :
       {&in.video, &in.hq, &in.lq, &in.latent, &in.target_latent, &in.lq_latent}) {
    if (!tensor->defined()) continue;
    const at::Tensor original = std::exchange(*tensor, tensor->detach().clone());
    if (!original.requires_grad()) continue;
    torch::autograd::impl::set_gradient_edge(*tensor,
                                             torch::autograd::impl::gradient_edge(original));
  }
  return in;
}

/// LibTorch's error for an undefined tensor names neither the term nor the input, so this adds
/// both.
std::vector<LossValue> custom_values(const LossTerm& term, const LossInputs& in) try {
  return term.forward(copy_for_term(in));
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
  throw c10::Error(
      fmt::format("loss term '{}' failed, and these of its inputs are undefined: {}. {}",
                  function ? function->name() : c10::demangle(typeid(term).name()),
                  fmt::join(undefined, ", "), error.msg()),
      error.backtrace());
}

}  // namespace

std::shared_ptr<const LossTerm> make_loss_term(std::string name, double weight,
                                               std::function<at::Tensor(const LossInputs&)> loss) {
  return std::make_shared<FunctionTerm>(std::move(name), weight, std::move(loss));
}

TrainingLoss::TrainingLoss(const LossConfig& config, c10::Device device, c10::ScalarType precision,
                           LossTerms custom)
    : config_(config),
      flow_(make_flow(config, device)),
      lpips_(make_lpips(config, at::TensorOptions().device(device).dtype(
                                    convolution_precision(precision, device)))),
      dists_(make_dists(config, device)),
      custom_(std::move(custom)) {
  if (config.adversarial > 0) discriminator_.emplace(config.discriminator, device);
}

TrainingLoss::TrainingLoss(LossConfig config, std::unique_ptr<flow::FlowEstimator> flow,
                           std::unique_ptr<losses::Lpips> lpips)
    : config_(std::move(config)), flow_(std::move(flow)), lpips_(std::move(lpips)) {}

template <typename Network>
at::Tensor TrainingLoss::perceptual_value(const Network& network, const at::Tensor& video,
                                          const at::Tensor& hq, const MicroBatch& batch) const {
  const at::Tensor frames = as_frames(sample_for_lpips(config_, video, batch.lpips_draws));
  const at::Tensor reference = as_frames(sample_for_lpips(config_, hq, batch.lpips_draws));
  if (!recompute_) return network.forward(frames, reference).mean();
  constexpr std::int64_t at_once = 4;
  at::Tensor sum = at::zeros({}, frames.options());
  for (std::int64_t first = 0; first < frames.size(0); first += at_once) {
    const std::int64_t count = std::min(at_once, frames.size(0) - first);
    const at::Tensor target = reference.narrow(0, first, count);
    sum = sum + nn::recompute(
                    [&network, target](const std::vector<at::Tensor>& in) {
                      return network.forward(in[0], target).sum();
                    },
                    {frames.narrow(0, first, count)});
  }
  return sum / static_cast<double>(frames.size(0));
}

std::vector<LossValue> TrainingLoss::builtin_values(const LossInputs& in,
                                                    const MicroBatch& batch) const {
  const bool of_model = batch.updates_model;
  std::vector<LossValue> values;
  if (of_model && config_.latent > 0) values.push_back(latent_value(config_, in));
  if (of_model && config_.pixel != PixelLoss::off) values.push_back(pixel_value(config_, in));
  if (of_model && config_.gradient > 0) {
    values.push_back({"gradient", losses::gradient_loss(in.video, in.hq), config_.gradient});
  }
  if (of_model && config_.frame_difference > 0) {
    values.push_back(
        {"frame_difference", frame_difference_loss(in.video, in.hq), config_.frame_difference});
  }
  if ((of_model && (lpips_ || dists_)) || discriminator_) {
    const at::Tensor video = shifted_crops(in.video, in.shifts, config_.shift);
    const at::Tensor hq = shifted_crops(in.hq, in.shifts, config_.shift);
    if (of_model && lpips_) {
      values.push_back(
          {"lpips", perceptual_value(*lpips_, video, hq, batch), config_.lpips_weight});
    }
    if (of_model && dists_) {
      values.push_back({"dists", perceptual_value(*dists_, video, hq, batch), config_.dists});
    }
    if (discriminator_) {
      add_adversarial_values(values, config_, *discriminator_, video, hq, !of_model);
    }
  }
  if (of_model && flow_ && in.video.size(2) > 1) add_warp_values(values, config_, *flow_, in);
  return values;
}

std::vector<LossValue> TrainingLoss::recorded_values(const LossTerm& term, const LossInputs& in,
                                                     std::vector<LossValue>* custom) const {
  std::vector<LossValue> values = custom_values(term, in);
  for (const LossValue& value : values) {
    custom_names_.insert(value.name);
    if (custom != nullptr) custom->push_back(value);
  }
  return values;
}

std::vector<LossValue> TrainingLoss::all_values(const LossInputs& in, const MicroBatch& batch,
                                                const LossTerms& more,
                                                std::vector<LossValue>* custom) const {
  std::vector<LossValue> values = builtin_values(in, batch);
  for (const auto& term : custom_) {
    if (follows_backward(*term)) continue;
    std::ranges::move(recorded_values(*term, in, custom), std::back_inserter(values));
  }
  if (!batch.updates_model) return values;
  for (const auto& term : more) std::ranges::move(term->forward(in), std::back_inserter(values));
  return values;
}

AdamW::Parameters TrainingLoss::trained() const {
  AdamW::Parameters all = discriminator_ ? discriminator_->parameters() : AdamW::Parameters();
  for (const auto& term : custom_) {
    const nn::NamedTensors own = term->trained();
    all.insert(all.end(), own.begin(), own.end());
  }
  return all;
}

std::pair<at::Tensor, LossParts> TrainingLoss::forward(const StepPrediction& pass,
                                                       const MicroBatch& batch,
                                                       std::vector<LossValue>* custom) const {
  const auto values_of = [&](const LossInputs& in) {
    return all_values(in, batch, pass.terms, custom);
  };
  LossParts parts;
  const at::Tensor total = sum_over_targets(values_of, pass, batch, parts);
  return {total, parts};
}

at::Tensor TrainingLoss::forward_of(const LossTerm& term, const StepPrediction& pass,
                                    const MicroBatch& batch, LossParts& parts,
                                    std::vector<LossValue>* custom) const {
  const auto values_of = [&](const LossInputs& in) { return recorded_values(term, in, custom); };
  return sum_over_targets(values_of, pass, batch, parts);
}

at::Tensor TrainingLoss::sum_over_targets(const ValuesOf& values_of, const StepPrediction& pass,
                                          const MicroBatch& batch, LossParts& parts) const {
  const auto& [latent, video] = pass.output;
  const at::Tensor& predicted = video.defined() ? video : latent;
  const auto wide = predicted.scalar_type() == at::kDouble ? at::kDouble : at::kFloat;
  const at::Tensor zero = at::zeros({}, predicted.options().dtype(wide));
  std::vector<std::int64_t> first_frame = pass.first_frame;
  if (first_frame.empty()) first_frame.resize(batch.uids.size());
  at::Tensor total = zero;
  for (const LossTarget& target : pass.targets) {
    const LossInputs inputs{.video = video.defined() ? video.to(wide) : video,
                            .hq = target.frames,
                            .lq = pass.lq,
                            .latent = latent,
                            .target_latent = pass.target_latent,
                            .shifts = batch.shifts,
                            .step = batch.step,
                            .lq_latent = pass.lq_latent,
                            .velocity = velocity_,
                            .updates_model = batch.updates_model,
                            .first_frame = first_frame,
                            .uids = batch.uids,
                            .adapter = adapter_};
    at::Tensor sum = zero;
    for (const LossValue& part : values_of(inputs)) {
      const std::string name = target.prefix + part.name;
      check_loss_value(part, std::ranges::count(parts, name, &LossParts::value_type::first) > 0);
      const at::Tensor weighted = part.weight * part.value;
      sum = sum + (part.auxiliary ? weighted - weighted.detach() : weighted);
      parts.emplace_back(name, part.value.detach());
    }
    total = total + target.weight * sum;
  }
  return total;
}

}  // namespace oasis::train

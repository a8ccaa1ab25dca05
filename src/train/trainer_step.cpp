#include <ATen/ATen.h>
#include <c10/core/CachingDeviceAllocator.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <torch/utils.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <optional>
#include <utility>

#include "core/interrupt.h"
#include "core/memory.h"
#include "core/philox.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/sample_draws.h"
#include "train/trainer.h"

namespace oasis::train {
namespace {

const std::string kGain = "gain_db";

/// Samples side by side; from pinned memory the copies run beside the computation.
at::Tensor batch_on(c10::Device device, std::vector<at::Tensor> samples) {
  for (at::Tensor& sample : samples) sample = sample.to(device, /*non_blocking=*/true);
  return at::stack(samples);
}

/// By how many dB the result is nearer to HQ than bicubic x4 of its LQ: a mean that hardly depends
/// on what the samples show, unlike the losses.
at::Tensor gain_over_bicubic(const at::Tensor& video, const at::Tensor& lq, const at::Tensor& hq) {
  const torch::NoGradGuard no_grad;
  const auto error = [&hq](const at::Tensor& v) {
    return (v.to(at::kFloat) - hq).square().mean({1, 2, 3, 4}).clamp_min(1e-10);
  };
  const at::Tensor bicubic = model::bicubic_upscale(lq, hq.size(-1) / lq.size(-1));
  return (10 * at::log10(error(bicubic) / error(video))).mean();
}

/// Where LPIPS and the discriminator begin to look.
Shifts draw_shifts(const TrainConfig& config, const std::vector<std::uint64_t>& samples) {
  if (config.loss.shift == 0) return {};
  constexpr std::uint32_t purpose = 0x73686966U;
  const auto places = static_cast<std::uint32_t>(config.loss.shift + 1);
  Shifts shifts;
  for (const std::uint64_t sample : samples) {
    const PhiloxCounter words = draw(config, sample, purpose);
    shifts.push_back({words[0] % places, words[1] % places});
  }
  return shifts;
}

enum DrawPurpose : std::uint32_t { kLpipsDraws = 0x6c706970U, kModelDraws = 0x6672616dU };

std::vector<PhiloxCounter> draw_each(const TrainConfig& config,
                                     const std::vector<std::uint64_t>& samples,
                                     DrawPurpose purpose) {
  std::vector<PhiloxCounter> draws;
  for (const std::uint64_t sample : samples) draws.push_back(draw(config, sample, purpose));
  return draws;
}

/// Which samples keep their condition (1, else 0), by their number in the run; none where all do.
at::Tensor draw_conditions(const TrainConfig& config, const std::vector<std::uint64_t>& samples) {
  if (config.condition_dropout == 0) return {};
  constexpr std::uint32_t purpose = 0x636f6e64U;
  at::Tensor keep = at::empty({static_cast<std::int64_t>(samples.size())}, at::kFloat);
  for (std::size_t i = 0; i < samples.size(); ++i) {
    const double drawn = draw(config, samples[i], purpose)[0] / 4294967296.0;
    const bool drop = drawn < config.condition_dropout;
    keep[static_cast<std::int64_t>(i)] = drop ? 0.0F : 1.0F;
  }
  return keep;
}

at::Tensor clean_lq(const data::TrainingSample& sample) {
  const std::int64_t scale = sample.hq.size(-1) / sample.lq.size(-1);
  return model::bicubic_downscale(sample.hq.unsqueeze(0), scale)[0].clamp(-1, 1);
}

/// For what pretraining draws, or a program's own model or losses, such as noise and dropout.
void seed_default_generator(const TrainConfig& config, std::uint64_t sample) {
  constexpr std::uint32_t purpose = 0x75736572U;
  const PhiloxCounter words = draw(config, sample, purpose);
  at::manual_seed(std::uint64_t{words[1]} << 32 | words[0]);
}

/// AdamW clips the norm of the whole gradient. The discriminator's part, often many times the
/// model's, is clipped alone before, lest it makes the model's steps small.
void clip_alone(const at::Tensor& part, const std::optional<double>& most) {
  if (most && part.numel() > 0) part.mul_((*most / part.norm()).clamp_max(1));
}

}  // namespace

std::int64_t peak_memory(c10::Device device) {
  if (device.is_cpu()) return process_memory("VmHWM");
  const auto index = device.has_index() ? device.index() : c10::DeviceIndex{0};
  return at::getDeviceAllocator(device.type())->getDeviceStats(index).allocated_bytes[0].peak;
}

std::pair<at::Tensor, LossParts> Trainer::Loop::forward_loss(
    const at::Tensor& lq, const at::Tensor& hq, const std::vector<std::uint64_t>& samples,
    at::Tensor& latent) {
  if (config_.supplied.model || config_.supplied.losses || config_.pretrain != Pretraining::off)
    seed_default_generator(config_, samples.front());
  loss_.set_step(state_.step);
  loss_.set_lpips_draws(draw_each(config_, samples, kLpipsDraws));
  const Shifts shifts = draw_shifts(config_, samples);
  if (distiller_) return distiller_->loss(*model_, loss_, lq, hq, shifts);
  at::Tensor condition = draw_conditions(config_, samples);
  if (condition.defined()) condition = condition.to(device_, /*non_blocking=*/true);
  const StepPrediction step = forward_(lq, hq, condition, draw_each(config_, samples, kModelDraws));
  latent = step.output.latent;
  const at::Tensor& video = step.output.video;
  const bool latent_suffices = step.output.latent.defined() && !config_.loss.needs_video();
  if (video.defined() ? video.sizes() != step.hq.sizes() : !latent_suffices) {
    throw Error(fmt::format("the model's output is [{}], but its target is [{}]",
                            fmt::join(video.sizes(), ", "), fmt::join(step.hq.sizes(), ", ")));
  }
  auto loss = loss_.forward(step.output, step.hq, step.target_latent, shifts, step.lq, step.terms);
  if (video.defined()) loss.second.emplace_back(kGain, gain_over_bicubic(video, step.lq, step.hq));
  return loss;
}

void Trainer::Loop::accumulate(DeviceValues& values, std::int64_t micro_batches,
                               double gain_weight) {
  std::vector<at::Tensor> hq;
  std::vector<at::Tensor> lq;
  std::vector<std::uint64_t> numbers;
  for (std::int64_t i = 0; i < config_.micro_batch; ++i) {
    const data::TrainingSample sample = loader_->next();
    hq.push_back(sample.hq);
    lq.push_back(is_drawn_clean(config_, sample.uid) ? clean_lq(sample) : sample.lq);
    numbers.push_back(sample.uid);
  }
  const at::Tensor lq_batch = batch_on(device_, std::move(lq));
  const at::Tensor hq_batch = batch_on(device_, std::move(hq));
  at::Tensor latent;
  const auto [total, parts] = forward_loss(lq_batch, hq_batch, numbers, latent);
  if (!total.requires_grad()) throw Error("no term of the loss depends on a trained parameter");
  const double share = 1.0 / static_cast<double>(micro_batches);
  (total * share).backward();
  const auto add = [&](const std::string& name, const at::Tensor& value, double weight) {
    at::Tensor& sum = values[name];
    sum = sum.defined() ? sum + weight * value : weight * value;
  };
  add("loss", total.detach(), share);
  for (const auto& [name, value] : parts) add(name == kGain ? name : "loss/" + name, value, share);
  if (gain_weight == 0 || !config_.is_latent_only()) return;
  // The backward pass has freed the DiT's activations, which leaves their memory to the decoder.
  const torch::NoGradGuard no_grad;
  const at::Tensor video = model_->decode_latent(latent, lq_batch);
  add(kGain, gain_over_bicubic(video, lq_batch, hq_batch), gain_weight);
}

at::Tensor Trainer::Loop::mean_gradient(DeviceValues& values, bool with_gain) {
  const std::int64_t micro_batches = local_batch() / config_.micro_batch;
  // A callback gets the gain of the whole batch in every step, whatever the losses are.
  const std::int64_t decoded = on_step_ ? micro_batches : (with_gain ? 1 : 0);
  for (std::int64_t i = 0; i < micro_batches; ++i) {
    gradients_.begin(i == 0, i + 1 == micro_batches);
    accumulate(values, micro_batches, i < decoded ? 1.0 / static_cast<double>(decoded) : 0.0);
  }
  return gradients_.finish();
}

bool Trainer::Loop::gain_is_due() const {
  constexpr std::int64_t every = 25;
  return (state_.step + 1) % every == 0 || !health_.has_median() || !unproved_.empty();
}

LogRow Trainer::Loop::train_step(bool with_gain) {
  DeviceValues values;
  const at::Tensor mean = mean_gradient(values, with_gain);
  values.merge(part_gradients_.norms(mean));
  clip_alone(mean.narrow(0, element_count(model_->trained()), element_count(loss_.trained())),
             config_.optimizer.max_grad_norm);
  const StepReport done = optimizer_.step(mean);
  state_.skipped += done.skipped ? 1 : 0;
  ++state_.step;
  LogRow row = share_among_ranks(values);
  const auto gain = row.find(kGain);
  health_.add(state_.step, !done.skipped,
              gain == row.end() ? std::nullopt : std::optional(gain->second));
  for (const std::string& part : part_gradients_.silent(row)) {
    if (!leads()) continue;
    log::warn(
        "for {} steps almost no gradient has reached '{}': later layers ignore its output, so it "
        "no longer learns (docs/training.md, \"What a healthy run looks like\")",
        PartGradients::patience, part);
  }
  row["rate"] = done.rate;
  if (const AdamWOptions& options = config_.optimizer; options.muon_rate > 0) {
    row["muon_rate"] = done.rate * options.muon_rate / options.rate.base;
  }
  row["grad_norm"] = done.grad_norm;
  return row;
}

// One collective and one transfer for all that a step has to say.
LogRow Trainer::Loop::share_among_ranks(const DeviceValues& values) {
  std::vector<at::Tensor> all;
  for (const auto& item : values) all.push_back(item.second.to(at::kDouble));
  const double waited = loader_->waited() - std::exchange(waited_before_, loader_->waited());
  const std::array<double, 4> asked = {waited, static_cast<double>(pending_signal() == SIGTERM),
                                       static_cast<double>(pending_signal() == SIGINT),
                                       static_cast<double>(take_save_request())};
  all.push_back(
      at::tensor(at::ArrayRef<double>(asked), at::kDouble).to(device_, /*non_blocking=*/true));
  for (at::Tensor& value : all) value = value.reshape({-1});
  at::Tensor sums = at::cat(all);
  comm_->all_reduce_sum(sums);
  sums = sums.cpu();
  const double* next = sums.const_data_ptr<double>();
  LogRow row;
  for (const auto& item : values) row[item.first] = *next++ / comm_->world();
  waited_ = *next++ / comm_->world();
  signal_raised_ = next[0] > 0 ? SIGTERM : next[1] > 0 ? SIGINT : 0;
  save_asked_ = next[2] > 0;
  return row;
}

void Trainer::Loop::report(const LogRow& row, double step_seconds) {
  log_->add(state_.step, row);
  std::string parts;
  for (const auto& [name, value] : row) {
    if (name.starts_with("loss/")) parts += fmt::format(" {} {:.4g}", name.substr(5), value);
  }
  const auto gain = row.find(kGain), muon = row.find("muon_rate");
  if (gain != row.end()) parts += fmt::format(" gain {:+.2f} dB", gain->second);
  const std::string starving = loader_watch_.add(step_seconds, waited_, config_.data);
  if (!starving.empty()) log::warn("{}", starving);
  // On the CPU without the packed samples, which are mapped files and leave when others need the
  // memory.
  const auto memory = device_.is_cpu() ? process_memory("RssAnon") : peak_memory(device_);
  const std::string line = fmt::format(
      "loss {:.4g} ({}), lr {:.2g}{}, grad norm {:.2g}, {:.2f} samples/s, {:.1f} GB, waited "
      "{:.0f}% for data",
      row.at("loss"), parts.substr(std::min<std::size_t>(1, parts.size())), row.at("rate"),
      muon == row.end() ? "" : fmt::format(", Muon {:.2g}", muon->second), row.at("grad_norm"),
      static_cast<double>(config_.global_batch) / step_seconds, static_cast<double>(memory) * 1e-9,
      100.0 * waited_ / std::max(step_seconds, 1e-9));
  progress_->note(line);
  progress_->update(state_.step);
  log::debug("step {}: {}", state_.step, line);
}

}  // namespace oasis::train

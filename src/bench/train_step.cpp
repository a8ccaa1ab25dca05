
#include <ATen/ATen.h>
#include <torch/utils.h>

#include <algorithm>
#include <cmath>
#include <memory>

#include "bench/benchmarks.h"
#include "bench/work_count.h"
#include "catalogue/install.h"
#include "catalogue/saved_runs.h"
#include "core/interrupt.h"
#include "core/precision.h"
#include "flow/raft.h"
#include "model/model_files.h"
#include "model/oasis/flop_count.h"
#include "model/oasis/initialise_model.h"
#include "model/stages.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"
#include "train/distributed/gradient_buckets.h"
#include "train/memory_plan.h"
#include "train/models/trainable_model.h"
#include "train/parameter_groups.h"
#include "train/training_loss.h"
#include "train/training_plan.h"
#include "trainable/trainable_oasis.h"

namespace oasis::bench {
namespace {

at::TensorOptions convolution_options(const Machine& machine) {
  return at::device(machine.device).dtype(convolution_precision(machine.precision, machine.device));
}

using train::Recompute;

/// Values that keep activations of all layers at about the size of the input.
void fill_random(const std::vector<std::pair<std::string, at::Tensor>>& parameters) {
  const torch::NoGradGuard no_grad;
  for (const auto& [name, tensor] : parameters) {
    if (name.ends_with("bias") || name.ends_with("running_mean")) {
      tensor.zero_();
    } else if (tensor.dim() < 2) {
      tensor.fill_(1);
    } else {
      const double bound = std::sqrt(3.0 * static_cast<double>(tensor.size(0)) /
                                     static_cast<double>(tensor.numel()));
      tensor.uniform_(-bound, bound);
    }
  }
}

train::LossConfig without_all() {
  train::LossConfig config;
  config.latent = 0;
  config.pixel = train::PixelLoss::off;
  config.warp = 0;
  return config;
}

std::unique_ptr<losses::Lpips> random_lpips(const train::LossConfig& config,
                                            const at::TensorOptions& tensors) {
  if (!config.lpips) return nullptr;
  auto lpips = std::make_unique<losses::Lpips>(*config.lpips, tensors);
  fill_random(lpips->parameters());
  return lpips;
}

std::unique_ptr<flow::FlowEstimator> random_flow(const train::LossConfig& config,
                                                 c10::Device device) {
  if (config.flow == train::FlowKind::off) return nullptr;
  auto raft = std::make_unique<flow::Raft>(flow::RaftConfig::large(), at::TensorOptions(device));
  fill_random(raft->parameters());
  return raft;
}

/// What such a model is trained with.
void choose_parts(train::TrainConfig& config, const model::ModelDescription& about,
                  bool has_encoder) {
  config.parts = about.decoder->is_vae() ? train::TrainedParts::dit : train::TrainedParts::all;
  if (!has_encoder) config.loss.latent = 0;
  if (config.is_latent_only() && config.loss.latent == 0) {
    throw Error(ExitCode::usage,
                "--latent-only needs the latent loss: choose a model with a VAE encoder");
  }
}

/// One step cut at the latent and at the frames, so that each part's backward pass is its own.
class CutStep {
 public:
  CutStep(TrainStepBench& options, const Machine& machine);

  /// Of a micro-batch, in order; the last is the optimizer's.
  std::vector<model::Stage> parts();
  void begin() { gradients_->begin(true, true); }
  bool finite() const { return !report_.skipped && finite_.item<bool>(); }
  const train::TrainableOasis& model() const { return *model_; }

 private:
  void add_loss(const train::TrainingLoss& loss);

  const train::TrainConfig& config_;
  std::unique_ptr<train::TrainableOasis> model_;
  std::unique_ptr<train::TrainingLoss> pixels_, lpips_, warp_;
  std::unique_ptr<train::AdamW> optimizer_;
  std::unique_ptr<train::GradientBuckets> gradients_;
  train::StepReport report_;
  at::Tensor hq_, lq_, target_, latent_, latent_leaf_, video_, video_leaf_, finite_;
};

CutStep::CutStep(TrainStepBench& options, const Machine& machine) : config_(options.config) {
  train::TrainConfig& config = options.config;
  const auto folder = make_folder(options.model, machine.precision);
  const model::ModelFolder start = catalogue::folder_at(*folder);
  choose_parts(config, model::read_model_description(start),
               has_file(start, "vae_encoder.safetensors"));
  config.start = *folder;
  config.precision = precision_name(machine.precision);
  const auto comm = std::make_shared<train::Comm>();
  const train::TrainingPlan plan = train::plan_training(config, machine.device, *comm);
  config.recompute = plan.recompute;
  config.offload = plan.offload ? train::Offload::on : train::Offload::off;
  model_ = std::make_unique<train::TrainableOasis>(start, config.parts, config.loss.latent > 0,
                                                   machine.device, machine.precision);
  model_->use_head_map(model_->about().head_map ? "start" : "all_global");

  const auto tensors = convolution_options(machine);
  train::LossConfig loss = without_all();
  loss.pixel = config.loss.pixel;
  loss.latent = config.loss.latent;
  pixels_ = std::make_unique<train::TrainingLoss>(loss, nullptr, nullptr);
  lpips_ = std::make_unique<train::TrainingLoss>(without_all(), nullptr,
                                                 random_lpips(config.loss, tensors));
  loss = without_all();
  loss.warp = config.loss.warp;
  warp_ = std::make_unique<train::TrainingLoss>(loss, random_flow(config.loss, machine.device),
                                                nullptr);
  train::StatePlacement placement;
  placement.offload = plan.offload;
  optimizer_ = std::make_unique<train::AdamW>(
      model_->trained(), train::assign_update_rules(model_->trained(), config.optimizer),
      config.optimizer, comm, placement);
  gradients_ = std::make_unique<train::GradientBuckets>(model_->trained(), comm);

  model_->set_recompute(config.recompute != Recompute::off, config.recompute == Recompute::all);
  lpips_->set_recompute(config.recompute == Recompute::all);
  const auto& data = config.data;
  hq_ =
      at::rand({config.micro_batch, 3, data.frames, data.height, data.width}, machine.device) * 2 -
      1;
  lq_ = at::avg_pool3d(hq_, {1, 4, 4}, {1, 4, 4});
}

void CutStep::add_loss(const train::TrainingLoss& loss) {
  const train::StepPrediction pass{{{latent_leaf_, video_leaf_}, target_}, lq_, {{hq_}}};
  const at::Tensor total = loss.forward(pass).first;
  if (total.requires_grad()) total.backward();
  finite_ = finite_.logical_and(total.isfinite());
}

// A backward pass is two forward passes, one where only the input has a gradient.
std::vector<model::Stage> CutStep::parts() {
  const auto& data = config_.data;
  const auto macs = model::stage_macs(
      model_->about(), model::latent_of(data.frames, data.height / 4, data.width / 4));
  const bool frozen_decoder = config_.parts == train::TrainedParts::dit;
  const double dit = 2 * macs.dit.total() * static_cast<double>(config_.micro_batch);
  const double decoder = 2 * macs.decode * static_cast<double>(config_.micro_batch);
  const double dit_back = config_.recompute == Recompute::off ? 2 : 3;
  const double decoder_back =
      (frozen_decoder ? 1 : 2) + (frozen_decoder && config_.recompute == Recompute::all ? 1 : 0);
  std::vector<model::Stage> all = {{"encode", 0,
                                    [this] {
                                      if (config_.loss.latent > 0) target_ = model_->encode(hq_);
                                    }},
                                   {"DiT forward", dit, [this] {
                                      latent_ = model_->restore(lq_);
                                      latent_leaf_ = latent_.detach().set_requires_grad(true);
                                      finite_ = at::ones({}, hq_.options().dtype(at::kBool));
                                    }}};
  const std::vector<model::Stage> with_frames = {
      {"decoder forward", decoder,
       [this] {
         video_ = model_->decode(latent_leaf_, lq_);
         video_leaf_ = video_.detach().set_requires_grad(true);
       }},
      {"pixels, latent", 0, [this] { add_loss(*pixels_); }},
      {"LPIPS", 0, [this] { add_loss(*lpips_); }},
      {"flow, warp", 0, [this] { add_loss(*warp_); }},
      {"decoder backward", decoder_back * decoder, [this] {
         video_.backward(video_leaf_.grad());
         video_ = video_leaf_ = at::Tensor();
       }}};
  if (config_.is_latent_only()) {
    all.push_back({"latent", 0, [this] { add_loss(*pixels_); }});
  } else {
    all.insert(all.end(), with_frames.begin(), with_frames.end());
  }
  all.push_back({"DiT backward", dit_back * dit, [this] {
                   latent_.backward(latent_leaf_.grad());
                   latent_ = latent_leaf_ = target_ = at::Tensor();
                 }});
  all.push_back({"optimizer", 0, [this] { report_ = optimizer_->step(gradients_->finish()); }});
  return all;
}

/// Profiles one micro-batch and the optimizer, without waiting for the device between the parts.
/// All micro-batches of a step could overflow the profiler's buffer.
Json profile_step(CutStep& step, c10::Device device) {
  const auto parts = step.parts();
  const Profile profile = profile_of(device, [&] {
    step.begin();
    for (const auto& part : parts) part.run();
  });
  Json report = {{"profiled_seconds", profile.seconds}};
  if (device.is_cuda()) report["gpu_busy_seconds"] = profile.busy_seconds;
  report["profile"] = profile.longest;
  return report;
}

}  // namespace

std::string plan_train_step(TrainStepBench options, const Machine& machine, std::size_t width) {
  const ModelChoice& choice = options.model;
  const model::ModelFolder folder =
      choice.random ? model::ModelFolder::without_files("oasis")
                    : catalogue::folder_at(catalogue::model_folder(choice.model));
  model::ModelDescription about = choice.random ? model::description_of_size(choice.model)
                                                : model::read_model_description(folder);
  if (choice.layers > 0) {
    about.dit.layers = choice.layers;
    about.head_map.reset();
  }
  choose_parts(
      options.config, about,
      choice.random ? about.decoder->is_vae() : has_file(folder, "vae_encoder.safetensors"));
  options.config.precision = precision_name(machine.precision);
  return "\n" + train::describe_cards(about, options.config, 1, width);
}

Json measure_train_step(TrainStepBench options, const Machine& machine) {
  if (options.count) require_mocked_gpu(machine);
  torch::manual_seed(0);
  std::unique_ptr<CutStep> step;
  const std::int64_t peak = peak_bytes(machine.device, [&] {
    step = std::make_unique<CutStep>(options, machine);
    step->begin();
    for (const auto& part : step->parts()) part.run();
  });
  const auto parts = step->parts();
  if (options.count) {
    step->begin();
    Json report = {{"recompute", to_string(options.config.recompute)}};
    report.update(count_work(parts));
    return report;
  }
  std::vector<std::vector<double>> seconds(parts.size());
  for (int call = 0; call < machine.repeat; ++call) {
    step->begin();
    for (std::size_t i = 0; i < parts.size(); ++i) {
      throw_if_interrupted();
      seconds[i].push_back(time_once(machine.device, parts[i].run));
    }
  }
  const train::TrainConfig& config = options.config;
  Json rows = Json::array();
  double whole = 0;
  step->begin();
  for (std::size_t i = 0; i < parts.size(); ++i) {
    Json row = timed_row(parts[i].name, seconds[i], parts[i].flops);
    row["calls"] = parts[i].name == "optimizer" ? 1 : config.global_batch / config.micro_batch;
    row["peak_bytes"] = peak_bytes(machine.device, parts[i].run);
    whole += row["calls"].get<double>() * row["median_seconds"].get<double>();
    rows.push_back(row);
  }
  Json report = {{"model", step->model().about().name},
                 {"trained_parameters", train::element_count(step->model().trained())},
                 {"frozen_parameters", train::element_count(step->model().frozen())},
                 {"frames", config.data.frames},
                 {"size", {config.data.width, config.data.height}},
                 {"batch", config.global_batch},
                 {"micro", config.micro_batch},
                 {"recompute", to_string(config.recompute)},
                 {"offload", config.offload == train::Offload::on},
                 {"step_seconds", whole},
                 {"samples_per_second", static_cast<double>(config.global_batch) / whole},
                 {"finite", step->finite()},
                 {"peak_bytes", peak},
                 {"planned_bytes",
                  train::plan_memory(step->model().about(), config, 1, machine.device).peak()}};
  // This follows the timing, since launches may stay slower once the profiler has run.
  const Json profile = options.profile ? profile_step(*step, machine.device) : Json::object();
  step.reset();
  report.update(describe(machine));
  report["parts"] = rows;
  report.update(profile);
  return report;
}

Json measure_lpips(const LpipsBench& options, const Machine& machine) {
  const losses::Lpips lpips(losses::LpipsNet::vgg, convolution_options(machine));
  fill_random(lpips.parameters());
  const at::Tensor pair =
      at::rand({2, 1, 3, options.height, options.width}, machine.device) * 2 - 1;
  const auto forward = [&] { lpips.forward(pair[0], pair[1]); };
  const auto both = [&] { lpips.forward(pair[0].requires_grad_(), pair[1]).sum().backward(); };
  Json report = describe(machine);
  report["width"] = options.width;
  report["height"] = options.height;
  report["passes"] = {timed_row("forward", time_calls(machine, forward)),
                      timed_row("with backward", time_calls(machine, both))};
  return report;
}

Json measure_raft(const RaftBench& options, const Machine& machine) {
  flow::Raft raft(flow::RaftConfig::large(), at::TensorOptions(machine.device));
  fill_random(raft.parameters());
  const at::Tensor pair =
      at::rand({2, 1, 3, options.height, options.width}, machine.device) * 2 - 1;
  const auto estimate = [&] { raft.flow(pair[0], pair[1]); };
  raft.run_options() = {.iterations = 1, .interruptible = true};
  estimate();  // one iteration warms up every operator
  raft.run_options() = {.interruptible = true};
  std::vector<double> seconds(static_cast<std::size_t>(machine.repeat));
  for (double& each : seconds) each = time_once(machine.device, estimate);
  Json report = describe(machine);
  report["width"] = options.width;
  report["height"] = options.height;
  report["passes"] = Json::array({timed_row("flow", seconds)});
  return report;
}

}  // namespace oasis::bench

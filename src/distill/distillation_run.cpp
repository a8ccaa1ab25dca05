#include "distill/distillation_run.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <torch/utils.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <utility>

#include "core/duration.h"
#include "core/files/home_path.h"
#include "core/interrupt.h"
#include "core/program.h"
#include "core/progress.h"
#include "data/packed_samples.h"
#include "distill/student_scale.h"
#include "infer/hdr_look.h"
#include "jobs/frame_format.h"
#include "jobs/model_choice/speed_trial.h"
#include "model/bicubic_x4.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"

namespace oasis::distill {
namespace fs = std::filesystem;
namespace {

using Enlarge = std::function<at::Tensor(const at::Tensor&)>;

constexpr const char* kShippedStudent = "models/oasis-student";
constexpr std::size_t kTogether = 5;   // frames per patch for a multi-frame teacher
constexpr std::size_t kKeptBack = 10;  // one patch in this many is held out for validation

/// Returns the PSNR (dB) of `enlarge` against the teacher's targets, pooled over all samples.
double psnr_against_teacher(const data::SampleSource& samples, const Enlarge& enlarge) {
  const torch::NoGradGuard no_grad;
  constexpr std::uint64_t parts = 4;  // random crops per sample
  double error = 1e-12;
  for (std::uint64_t i = 0; i < parts * samples.epoch_size(); ++i) {
    const data::TrainingSample sample = samples.sample(i);
    error += (enlarge(sample.lq).clamp(-1, 1) - sample.hq).square().mean().item<double>();
  }
  return 10 * std::log10(4 * static_cast<double>(parts * samples.epoch_size()) / error);
}

/// Random samples for timing a training step.
class Noise : public data::SampleSource {
 public:
  Noise(std::int64_t side, std::int64_t scale) : side_(side), scale_(scale) {}
  data::TrainingSample sample(std::uint64_t uid) const override {
    return {uid, at::rand({3, 1, scale_ * side_, scale_ * side_}), at::rand({3, 1, side_, side_}),
            "", ""};
  }
  std::size_t epoch_size() const override { return 1; }

 private:
  std::int64_t side_;
  std::int64_t scale_;
};

/// The side of a training crop in input pixels. Configurations state it for x4.
std::int64_t crop_side(const train::TrainConfig& config) {
  return config.data.width / model::kScale;
}

}  // namespace

fs::path shipped_student() { return shipped_path(kShippedStudent); }

DistillationRun::DistillationRun(const jobs::DistillationJob& job, const LikeOptions& like,
                                 fs::path folder)
    : job_(job),
      like_(like),
      folder_(std::move(folder)),
      device_(job.loading.device),
      teacher_(
          open_clip_teacher(like.teacher, device_, job.denoise, job.loading.allow_edited_adapter)) {
  const auto reader = open_video();
  const media::VideoInfo& info = reader->info();
  const jobs::Size source{info.width, info.height};
  const std::int64_t scale = teacher_.scale();
  size_ = jobs::network_input(
      source, jobs::output_size(source, job.size, scale, info.sample_aspect.value()), job.size,
      scale);
  media::RangedReader frames(*reader, job_.range);
  frames_ = frames.expected_frames();
  if (frames_ == 0) {  // the container does not state the frame count
    for (media::Frame frame; frames.next(frame); ++frames_) throw_if_interrupted();
  }
  patches_.side = std::min(patches_.side, std::min(size_.width, size_.height) / 4 * 4);
  patches_.frames = teacher_.clips.frames_alone ? 1 : kTogether;
}

std::unique_ptr<media::VideoReader> DistillationRun::open_video() const {
  media::ReaderOptions reading = job_.reading;
  reading.quiet = true;  // the upscaling reads the video again and reports its warnings
  return media::VideoReader::open(job_.input, reading);
}

train::TrainConfig DistillationRun::settings(const LearningPlan& plan,
                                             const fs::path& start) const {
  // This is 1 - EMA decay. A short run averages over fewer steps: a tenth of its length.
  const double remembered = 10 / static_cast<double>(plan.steps);
  train::TrainConfig config = train::load_train_config(
      shipped_path("configs/student.yaml"),
      {"data.train=.", fmt::format("train.steps={}", plan.steps), "train.save_every=100",
       fmt::format("train.validate_every={}", std::max<std::int64_t>(200, plan.steps / 10)),
       fmt::format("optimizer.warmup={}", plan.steps / 20),
       fmt::format("optimizer.ema={}", std::clamp(1 - remembered, 0.0, 0.995))});
  config.output = folder_ / "run";
  config.start = start;
  config.teacher = like_.teacher;
  config.data.train = training_folder();
  config.data.width = config.data.height =
      std::min(config.data.width, model::kScale * patches_.side);
  return config;
}

train::Trainer DistillationRun::trainer(const train::TrainConfig& config,
                                        std::shared_ptr<const data::SampleSource> samples,
                                        train::Validation validation,
                                        const train::Extensions& extensions) const {
  return {config,
          std::move(samples),
          device_,
          std::make_shared<train::Comm>(),
          std::move(validation),
          extensions};
}

std::shared_ptr<const data::SampleSource> DistillationRun::samples(const fs::path& folder,
                                                                   const train::TrainConfig& config,
                                                                   bool augmented) const {
  const std::int64_t side = teacher_.scale() * crop_side(config);
  return std::make_shared<data::PackedSource>(
      folder, data::PackedOptions{1, side, side, augmented && config.data.flip,
                                  augmented && config.data.turn, config.seed, config.teacher,
                                  teacher_.scale()});
}

double DistillationRun::model_seconds(const infer::Models& models) const {
  try {
    return jobs::seconds_per_frame(models, job_.request.scene, size_) *
           static_cast<double>(frames_);
  } catch (const Error& error) {
    if (error.code() != ExitCode::out_of_memory) throw;
    return std::numeric_limits<double>::infinity();
  }
}

double DistillationRun::rehearse(const infer::Models& student) {
  constexpr double margin = 1.1;      // safety factor, in case the estimate is too low
  constexpr double finishing = 0.02;  // fraction of the time limit for the last validation
  const double seconds = jobs::rehearse(job_, student, frames_) * static_cast<double>(frames_);
  reserve_ = margin * seconds + finishing * job_.deadline.within.value_or(0);
  return seconds;
}

LearningPlan DistillationRun::plan() {
  const train::TrainConfig of_start = settings(LearningPlan(), like_.start);
  const auto start = of_start.kind->make_model(of_start, device_, {}).model;
  start->save(start_folder(), {start->trained().begin(), start->trained().end()}, {},
              "before it learned");
  set_student_scale(start_folder(), teacher_.scale());
  const infer::Models student = open_student();
  const train::TrainConfig config = settings(LearningPlan(), start_folder());
  const std::int64_t side = patches_.side + 2 * patches_.margin;
  const jobs::Size patch{std::min(side, size_.width), std::min(side, size_.height)};
  infer::SceneSettings plain = job_.request.scene;
  plain.stabilise = false;

  jobs::LearningSpeeds speeds;
  speeds.patch = jobs::seconds_per_frame(*teacher_.models, plain, patch) *
                 static_cast<double>(patches_.frames);
  speeds.video = model_seconds(student);
  speeds.video_by_teacher = model_seconds(*teacher_.models);
  speeds.step = trainer(config, std::make_shared<Noise>(crop_side(config), teacher_.scale()), {})
                    .dry_run()
                    .step_seconds;
  const jobs::Deadline& deadline = job_.deadline;
  double taken = 0;
  if (deadline.within) {
    const double whole = rehearse(student);
    // The teacher would need the same time for decoding and encoding as the student.
    speeds.video_by_teacher += std::max(0.0, whole - speeds.video);
    speeds.video = whole;
    taken = deadline.elapsed() + reserve_ - whole;
  }
  const LearningPlan plan =
      like_.plan ? *like_.plan : plan_learning(speeds, deadline.within, taken);
  log::info("estimated times: teacher targets {}, training {}, upscaling {}; {} alone: {}{}",
            format_duration(static_cast<double>(plan.patches) * speeds.patch),
            format_duration(static_cast<double>(plan.steps) * speeds.step),
            format_duration(speeds.video), like_.teacher,
            std::isinf(speeds.video_by_teacher) ? "does not fit in memory"
                                                : format_duration(speeds.video_by_teacher),
            plan.teacher_itself ? ", so it is used directly" : "");
  return plan;
}

void DistillationRun::resume() {
  const std::optional<double> within = job_.deadline.within;
  if (!within) return;
  const infer::Models student = open_student();
  model_seconds(student);  // warm-up run before the timing
  const double seconds = rehearse(student);
  if (!job_.deadline.is_within(seconds)) return;
  log::warn("--within: {} cannot be met: upscaling alone takes about {}", format_duration(*within),
            format_duration(seconds));
}

infer::Models DistillationRun::open_student() const {
  const model::LoadOptions& loading = job_.loading;
  return infer::open_models({start_folder()}, {device_, loading.precision, {}, loading.others});
}

std::vector<Patch> DistillationRun::find_patches() const {
  const auto reader = open_video();
  media::RangedReader frames(*reader, job_.range);
  Progress progress("selecting patches", "frames", frames_);
  std::int64_t done = 0;
  const auto next = [&](media::Frame& frame) {
    throw_if_interrupted();
    if (!frames.next(frame)) return false;
    if (job_.size.prescale) jobs::resize_frame(frame, size_, reader->info().color);
    frame = infer::as_ordinary(std::move(frame), reader->info().color);
    progress.update(++done);
    return true;
  };
  auto patches = choose_patches(next, frames_, patches_);
  progress.finish();
  return patches;
}

data::TrainingSample DistillationRun::enlarge(const Patch& patch) const {
  const at::Tensor lq = patch.clip.to(at::kFloat) / 127.5 - 1;
  const auto cut = [&](const at::Tensor& clip, std::int64_t scale) {
    return clip.narrow(2, scale * patch.top, scale * patches_.side)
        .narrow(3, scale * patch.left, scale * patches_.side);
  };
  return {0, cut(teacher_.clips.enlarge(lq), teacher_.scale()), cut(lq, 1), "", ""};
}

void DistillationRun::make_targets(std::size_t count) {
  patches_.count = count;
  const std::vector<Patch> patches = find_patches();
  if (patches.size() < kKeptBack) {
    throw Error(
        ExitCode::usage,
        fmt::format("--like: {} has no scene of {} frames, which {} requires: use --model "
                    "{} to upscale without distillation",
                    job_.input.string(), patches_.frames, like_.teacher, as_typed(like_.teacher)));
  }
  data::PackedWriter learned(training_folder(), 1, like_.teacher);
  data::PackedWriter kept(validation_folder(), 1, like_.teacher);
  Progress progress("running the teacher", "patches", static_cast<std::int64_t>(patches.size()));
  // Training gets at least half of the time that remains for teacher targets and training.
  const jobs::Deadline& deadline = job_.deadline;
  const double for_training = (deadline.within.value_or(0) - deadline.elapsed() - reserve_) / 2;
  for (std::size_t done = 0; done < patches.size(); ++done) {
    throw_if_interrupted();
    if (done >= jobs::kMinPatches && deadline.is_within(reserve_ + for_training)) {
      log::info("--within: using {} of {} patches, to finish in time", done, patches.size());
      break;
    }
    const std::size_t i = patches.size() - 1 - done;  // the most useful patches first
    data::PackedWriter& writer = i % kKeptBack == 0 ? kept : learned;
    if (!writer.has(i)) writer.add(enlarge(patches[i]), i);
    progress.update(static_cast<std::int64_t>(done) + 1);
  }
  progress.finish();
}

fs::path DistillationRun::learn(const LearningPlan& plan) const {
  const train::TrainConfig config = settings(plan, start_folder());
  const auto kept = samples(validation_folder(), config, /*augmented=*/false);
  const auto validation = [&](train::TrainableModel& model, std::int64_t step) {
    if (step == 0) return train::ValidationResult{};  // The start model is measured below.
    const double psnr = psnr_against_teacher(*kept, [&](const at::Tensor& lq) {
      return model.forward(lq.unsqueeze(0).to(device_)).video[0].cpu();
    });
    return train::ValidationResult{psnr, {{"validation/psnr", psnr}}};
  };
  train::Extensions extensions;
  extensions.on_step = [this](train::StepInfo& step) {
    step.stop = job_.deadline.is_within(reserve_);
  };
  train::Trainer student = trainer(config, samples(training_folder(), config, /*augmented=*/true),
                                   validation, extensions);
  student.resume();
  const train::TrainingResult result = student.run();
  if (result.signal != 0) throw_if_interrupted();
  if (result.step < plan.steps) {
    log::info("--within: training ended after {} of {} steps, to finish in time", result.step,
              plan.steps);
  }
  const auto measure = [&](const std::string& name) {
    return psnr_against_teacher(*kept, open_clip_teacher(name, device_).clips.enlarge);
  };
  const double bicubic = psnr_against_teacher(*kept, [this](const at::Tensor& lq) {
    return model::bicubic_upscale(lq.unsqueeze(0), teacher_.scale())[0];
  });
  const fs::path best = config.output / "best";
  const double after = measure(best), before = measure(start_folder());
  log::info(
      "{} held-out patches, PSNR against {}: {:.1f} dB after training, bicubic {:.1f} dB{}",
      kept->epoch_size(), like_.teacher, after, bicubic,
      after > before
          ? ""
          : fmt::format("; {:.1f} dB before training, so the initial weights are used", before));
  return after > before ? best : start_folder();
}

}  // namespace oasis::distill

#include "degrade/pipeline.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <mutex>
#include <opencv2/core/utility.hpp>
#include <optional>
#include <type_traits>
#include <utility>

#include "core/clock.h"
#include "core/work_step.h"
#include "degrade/blur.h"
#include "degrade/operator_names.h"
#include "degrade/read_options.h"
#include "degrade/registered_operator.h"
#include "media/encode/codec_roundtrip.h"
#include "oasis/core/error.h"

namespace oasis::degrade {
namespace {

void use_one_thread_per_clip() {
  static std::once_flag once;
  std::call_once(once, [] { cv::setNumThreads(1); });
}

void check_target(const DegradationOptions& options) {
  for (const OperatorOptions& of : options.operators) {
    const auto* resize = std::get_if<ResizeOptions>(&of.kind);
    if (resize != nullptr && resize->to_target) return;
  }
  throw Error(ExitCode::usage,
              "degradation.pipeline: no operator resizes the clip to its target size; add 'op: "
              "resize_to_target'");
}

void check_encoders(const DegradationOptions& options) {
  for (const OperatorOptions& of : options.operators) {
    const auto* video = std::get_if<VideoOptions>(&of.kind);
    if (video == nullptr) continue;
    for (std::size_t i = 0; i < video->codecs.values.size(); ++i) {
      const std::string& encoder = word_of(codec_words, video->codecs.values[i]);
      if (video->codecs.probabilities[i] == 0 || media::has_encoder(encoder)) continue;
      throw Error(ExitCode::usage,
                  fmt::format("degradation.pipeline: this FFmpeg has no encoder {}; install a "
                              "build that includes it, or remove it from 'codec'",
                              encoder));
    }
  }
}

void check_clip(const Frames& hq, const Plan& plan, std::int64_t scale) {
  if (static_cast<int>(hq.size()) != plan.frames) {
    throw Error(fmt::format("degradation: {} frames, the plan has {}", hq.size(), plan.frames));
  }
  for (const cv::Mat& frame : hq) {
    const bool fits = frame.size() == hq.front().size() && !frame.empty() &&
                      frame.rows % scale == 0 && frame.cols % scale == 0;
    if (!fits || (frame.type() != CV_8UC3 && frame.type() != CV_32FC3)) {
      throw Error(
          fmt::format("degradation: a frame of {}x{}; all must be RGB of one size, "
                      "multiples of {}",
                      frame.cols, frame.rows, scale));
    }
  }
}

// An operator with what it keeps from frame to frame.
using FrameOperator = std::function<cv::Mat(const cv::Mat& frame, std::size_t index)>;

// One run of a plan.
class Run {
 public:
  Run(const DegradationOptions& options, const Plan& plan, cv::Size target,
      std::vector<double>* seconds)
      : options_(options), plan_(plan), source_(plan.sample), target_(target), seconds_(seconds) {}

  Frames degraded(Frames frames) const {
    std::vector<std::size_t> waiting;
    for (const std::size_t instance : plan_.order) {
      if (!plan_.operators[instance].applied) continue;
      const auto* video = std::get_if<VideoPlan>(&plan_.operators[instance].drawn);
      const auto* registered = std::get_if<RegisteredPlan>(&plan_.operators[instance].drawn);
      if (video == nullptr && registered == nullptr) {
        waiting.push_back(instance);
        continue;
      }
      apply(waiting, frames);
      waiting.clear();
      frames = timed(instance, [&] {
        return video != nullptr ? code(*video, frames) : call(*registered, instance, frames);
      });
    }
    apply(waiting, frames);
    return frames;
  }

 private:
  template <typename Work>
  std::invoke_result_t<Work> timed(std::size_t instance, const Work& work) const {
    const auto start = std::chrono::steady_clock::now();
    auto result = work();
    if (seconds_ != nullptr) (*seconds_)[instance] += seconds_since(start);
    return result;
  }

  // Frame by frame, so that a frame stays in the processor's caches; the result is that of operator
  // by operator.
  void apply(const std::vector<std::size_t>& instances, Frames& frames) const {
    std::vector<FrameOperator> operators;
    for (const std::size_t instance : instances) {
      operators.push_back(std::visit([&](const auto& kind) { return make(kind, instance); },
                                     plan_.operators[instance].drawn));
    }
    if (operators.empty()) return;
    for (std::size_t index = 0; index < frames.size(); ++index) {
      work_step();
      frames[index] = to_float(frames[index]);
      for (std::size_t i = 0; i < operators.size(); ++i) {
        frames[index] = timed(instances[i], [&] { return operators[i](frames[index], index); });
      }
    }
  }

  FrameOperator make(const BlurPlan& plan, std::size_t) const {
    return [&plan, state = BlurState(), filter = std::optional<BlurFilter>()](
               const cv::Mat& frame, std::size_t index) mutable {
      const BlurState& now = plan.frames[index];
      if (!filter || now != state) {
        state = now;
        filter.emplace(blur_kernel({now.type, plan.kernel_size, now.sigma_x, now.sigma_y, now.theta,
                                    now.effective_beta(), now.omega}));
      }
      return (*filter)(frame);
    };
  }

  FrameOperator make(const ResizePlan& plan, std::size_t) const {
    return [this, &plan, first_size = cv::Size()](const cv::Mat& frame, std::size_t index) mutable {
      const ResizeState& now = plan.frames[index];
      if (plan.to_target) return resize(frame, target_, now.interpolation);
      if (index == 0) first_size = frame.size();
      return resize(frame, scaled_size(first_size, now.scale, plan.even), now.interpolation);
    };
  }

  FrameOperator make(const NoisePlan& plan, std::size_t instance) const {
    return [this, &plan, instance](const cv::Mat& frame, std::size_t index) {
      const NoiseState& now = plan.frames[index];
      const cv::RNG generator = noise_generator(source_, static_cast<std::uint32_t>(index),
                                                static_cast<std::uint32_t>(instance));
      if (now.type == NoiseType::gaussian) {
        const int channels = now.gray ? 1 : frame.channels();
        return add_gaussian(frame, normal_noise(frame.size(), channels, generator), now.sigma);
      }
      const PoissonField field = poisson_field(frame, now.gray);
      const cv::Mat counts = poisson_counts(field, options_.poisson, generator);
      return add_poisson(frame, field, counts, now.poisson_scale, options_.poisson);
    };
  }

  FrameOperator make(const JpegPlan& plan, std::size_t) const {
    return [this, &plan](const cv::Mat& frame, std::size_t index) {
      return to_float(jpeg_roundtrip(frame, plan.quality[index], options_.jpeg_as_bgr));
    };
  }

  FrameOperator make(const VideoPlan&, std::size_t) const { return {}; }
  FrameOperator make(const RegisteredPlan&, std::size_t) const { return {}; }

  Frames call(const RegisteredPlan& registered, std::size_t instance, const Frames& frames) const {
    const bool keeps_size = std::none_of(
        std::ranges::find(plan_.order, instance), plan_.order.end(), [this](std::size_t later) {
          const auto* resizing = std::get_if<ResizePlan>(&plan_.operators[later].drawn);
          return resizing != nullptr && resizing->to_target;
        });
    Frames result;
    with_operator_name(plan_.operators[instance].name, [&] {
      result = run_registered(registered, frames, source_, static_cast<std::uint32_t>(instance),
                              keeps_size);
    });
    return result;
  }

  // The clip after a video codec; all frames have the size of the first.
  Frames code(const VideoPlan& video, const Frames& frames) const {
    Frames clip;
    for (const cv::Mat& frame : frames) clip.push_back(quantise(frame));
    return media::codec_roundtrip(
               clip, {word_of(codec_words, video.codec), video.bitrate, video.frames_per_second,
                      options_.swscale == SwscaleMode::unbiased, video.crf})
        .frames;
  }

  const DegradationOptions& options_;
  const Plan& plan_;
  RandomSource source_;
  cv::Size target_;
  std::vector<double>* seconds_;
};

}  // namespace

Pipeline::Pipeline(DegradationOptions options)
    : options_(std::make_shared<DegradationOptions>(std::move(options))) {
  check_target(*options_);
  check_encoders(*options_);
  use_one_thread_per_clip();
}

Pipeline Pipeline::for_stage(int stage) { return Pipeline(stage_options(stage)); }

Pipeline Pipeline::from_file(const std::filesystem::path& file) {
  return Pipeline(load_options(file));
}

Plan Pipeline::plan(const SampleKey& sample, int frames) const {
  return draw_plan(*options_, sample, frames);
}

DegradedClip Pipeline::run(const Frames& hq, const SampleKey& sample) const {
  return run(hq, plan(sample, static_cast<int>(hq.size())));
}

DegradedClip Pipeline::run(const Frames& hq, const Plan& plan, std::vector<double>* seconds) const {
  check_clip(hq, plan, options_->scale);
  DegradedClip clip;
  clip.hq = hq;
  if (options_->usm.enabled) {
    for (cv::Mat& frame : clip.hq) frame = sharpen(frame, options_->usm);
  }
  if (seconds != nullptr) seconds->assign(plan.operators.size(), 0.0);
  const auto scale = static_cast<int>(options_->scale);
  const cv::Size target(hq.front().cols / scale, hq.front().rows / scale);
  for (const cv::Mat& frame : Run(*options_, plan, target, seconds).degraded(clip.hq)) {
    if (frame.size() != target) {
      throw Error("degradation: the pipeline changes the size after 'resize_to_target'");
    }
    clip.lq.push_back(quantise(frame));
  }
  return clip;
}

}  // namespace oasis::degrade

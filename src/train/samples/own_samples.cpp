#include "train/samples/own_samples.h"

#include <ATen/ATen.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <future>
#include <string>
#include <utility>

#include "degrade/pipeline.h"
#include "model/bicubic_x4.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "train/kinds/run_kind.h"
#include "train/samples/training_samples.h"

namespace oasis::train {
namespace {

[[noreturn]] void refuse_sample(const data::TrainingSample& sample, const std::string& problem) {
  throw Error(ExitCode::usage, fmt::format("{}: {}", sample.origin, problem));
}

void check_sample_clip(const data::TrainingSample& sample, const char* name,
                       const at::Tensor& clip) {
  if (!clip.defined()) refuse_sample(sample, fmt::format("{} is undefined", name));
  if (clip.dim() != 4 || clip.size(0) != 3 || clip.numel() == 0 || !clip.is_cpu() ||
      clip.scalar_type() != at::kFloat) {
    refuse_sample(sample, fmt::format("{} must be a float32 CPU tensor [3, T, H, W], not {} [{}]",
                                      name, clip.toString(), fmt::join(clip.sizes(), ", ")));
  }
  if (clip.min().item<float>() >= -1 && clip.max().item<float>() <= 1) return;
  if (!clip.isfinite().all().item<bool>()) {
    refuse_sample(sample, fmt::format("{} contains NaN or infinity", name));
  }
  // Noise and sharpening may push some values out of the range.
  const auto outside = at::count_nonzero(clip.abs() > 1.5).item<std::int64_t>();
  if (10 * outside < clip.numel()) return;
  refuse_sample(sample, fmt::format("{} must be in [-1, 1], but {}% of its values are far outside",
                                    name, 100 * outside / clip.numel()));
}

std::string describe_clip_size(const at::Tensor& clip, std::int64_t divisor = 1) {
  return fmt::format("{} frames of {}x{}", clip.size(1), clip.size(3) / divisor,
                     clip.size(2) / divisor);
}

class OwnSamples final : public data::SampleSource {
 public:
  OwnSamples(std::shared_ptr<const data::SampleSource> source, TrainConfig config)
      : source_(std::move(source)), config_(std::move(config)) {}

  data::TrainingSample sample(std::uint64_t uid) const override { return read(uid, {})(); }

  std::function<data::TrainingSample()> read(std::uint64_t uid,
                                             std::optional<std::int64_t> step) const override {
    return [this, uid, finish = source_->read(uid, step)] {
      data::TrainingSample pair = finish();
      pair.uid = uid;
      if (pair.origin.empty()) pair.origin = fmt::format("sample {}", uid);
      check_hq(pair);
      pair.lq.defined() ? check_lq(pair) : make_lq(pair);
      return pair;
    };
  }

  std::size_t epoch_size() const override { return source_->epoch_size(); }
  std::optional<std::int64_t> workers() const override { return source_->workers(); }

 private:
  void check_hq(const data::TrainingSample& pair) const {
    const at::Tensor& hq = pair.hq;
    check_sample_clip(pair, "hq", hq);
    const bool is_oasis = config_.kind->has_projector();
    const std::int64_t multiple = is_oasis ? 16 : config_.scale;
    if (hq.size(2) % multiple != 0 || hq.size(3) % multiple != 0 ||
        (is_oasis && hq.size(1) % 4 != 1)) {
      refuse_sample(
          pair, fmt::format("hq has {}, but the model needs {}sides that are multiples of {}",
                            describe_clip_size(hq), is_oasis ? "4n+1 frames, and " : "", multiple));
    }
  }

  void check_lq(const data::TrainingSample& pair) const {
    check_sample_clip(pair, "lq", pair.lq);
    const std::string expected = describe_clip_size(pair.hq, config_.scale);
    if (describe_clip_size(pair.lq) == expected) return;
    refuse_sample(
        pair, fmt::format("hq has {}, so lq must have {}, but has {}", describe_clip_size(pair.hq),
                          expected, describe_clip_size(pair.lq)));
  }

  void make_lq(data::TrainingSample& pair) const {
    if (!config_.settings.contains("degradation")) {
      refuse_sample(pair, "it has no lq: set degradation in the configuration to make one");
    }
    const auto& pipeline = pipeline_.get();
    if (!pipeline) {
      const at::Tensor small = model::bicubic_downscale(pair.hq.unsqueeze(0), config_.scale)[0];
      pair.lq = ((small + 1.0) * 127.5).round().clamp(0, 255) / 127.5 - 1.0;
      pair.degradation = fmt::format("bicubic / {}, antialiased", config_.scale);
      return;
    }
    const degrade::SampleKey key{config_.seed, static_cast<std::uint32_t>(config_.stage), pair.uid};
    const degrade::ClipPair degraded = pipeline->apply(pair.hq, key);
    pair.hq = degraded.hq;
    pair.lq = degraded.lq;
    pair.degradation = degrade::describe(pipeline->plan(key, static_cast<int>(pair.hq.size(1))));
    pair.has_direction = degrade::has_direction(pipeline->options());
  }

  std::shared_ptr<const data::SampleSource> source_;
  TrainConfig config_;
  /// Built on first use, since a program with pairs may lack an operator of the degradation.
  std::shared_future<std::shared_ptr<const degrade::Pipeline>> pipeline_ =
      std::async(std::launch::deferred, [this] {
        log::info("samples without lq are degraded by {}", config_.degradation);
        return make_pipeline(config_);
      });
};

}  // namespace

std::shared_ptr<const data::SampleSource> own_samples(
    std::shared_ptr<const data::SampleSource> source, const TrainConfig& config) {
  if (source->epoch_size() == 0) {
    throw Error(ExitCode::usage, "Extensions::samples is empty: its epoch_size() is 0");
  }
  return std::make_shared<OwnSamples>(std::move(source), config);
}

}  // namespace oasis::train

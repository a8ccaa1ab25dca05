#include "train/evaluation/validation_clips.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>

#include "checkpoint/weights_file.h"
#include "core/interrupt.h"
#include "core/progress.h"
#include "core/short_list.h"
#include "data/sample_source.h"
#include "data/video_source.h"
#include "flow/dis_flow.h"
#include "media/image/image_bytes.h"
#include "metrics/dists.h"
#include "metrics/pixel_scores.h"
#include "model/bicubic_x4.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/metrics/ewarp.h"
#include "routing/media/pictures.h"
#include "train/evaluation/latent_image.h"
#include "train/kinds/run_kind.h"
#include "train/run/failure_of.h"
#include "train/samples/training_index.h"
#include "train/samples/training_samples.h"
#include "train/sharpness.h"
#include "trainable/trainable_oasis.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

// Far from the numbers of training samples.
constexpr std::uint64_t kFirstUid = std::uint64_t{1} << 40;

/// Of `[3, T, H, W]` in [-1, 1] as 8-bit pictures, means over the frames: PSNR (dB) and SSIM of
/// BT.601 luma; E* in `clean` mode with the flow of the clip itself by DIS, 0 for a single frame;
/// `relative_sharpness`. All are multiplied by the frames' `weights`.
at::Tensor scores_of(const at::Tensor& video, const at::Tensor& truth, const at::Tensor& weights) {
  const auto frames = [](const at::Tensor& v) {
    const at::Tensor code_values = ((v.to(at::kFloat) + 1.0) * 127.5).round().clamp(0, 255);
    return code_values.to(at::kByte).transpose(0, 1).contiguous();
  };
  const metrics::ScoreOptions luma{metrics::ScoreVariant::basicsr, metrics::ScoreChannels::y_bt601};
  const at::Tensor ours = frames(video);
  double ewarp = 0;
  if (ours.size(0) > 1) {
    const auto flows = flow::DisFlow().estimate(ours.to(at::kFloat) / 127.5 - 1.0);
    ewarp = 1000 *
            metrics::ewarp(ours, flows.forward, flows.backward, metrics::EwarpMode::clean).mean();
  }
  const auto mean = [&](const at::Tensor& values) {
    return (weights * values).mean().item<double>();
  };
  const auto weight = weights.mean().item<double>();
  return at::tensor({mean(metrics::psnr(ours, frames(truth), luma).clamp_max(100)),
                     mean(metrics::ssim(ours, frames(truth), luma)), weight * ewarp,
                     weight * relative_sharpness(video, truth)},
                    at::kDouble);
}

/// Frames `[N, 3, H, W]` in [-1, 1] of an output and its reference -> distances `[N]`.
using Distance = std::function<at::Tensor(const at::Tensor&, const at::Tensor&)>;

/// LPIPS or DISTS, if one of them selects the best model.
Distance make_distance(const BestConfig& best, c10::Device device) {
  if (best.trunk.empty()) return {};
  const auto loaded = [&best](auto network) -> Distance {
    network->load(checkpoint::load_weights(best.trunk), checkpoint::load_weights(best.head),
                  "train.best_metric");
    return [network](const at::Tensor& a, const at::Tensor& b) { return network->forward(a, b); };
  };
  return best.metric == BestMetric::dists
             ? loaded(std::make_shared<metrics::Dists>(device))
             : loaded(std::make_shared<losses::Lpips>(best.lpips, device));
}

data::ClipIndex index_validation_set(const TrainConfig& config, const Warn& warn) {
  data::ClipIndex index = index_validation_clips(config);
  report_warnings(index, warn, "data.validation");
  data::require_matching_pairs(index);
  std::vector<std::string> skipped;
  for (const auto& problem : index.problems) {
    skipped.push_back(fmt::format("{}: {} ({})", problem.path.string(),
                                  data::to_string(problem.kind), problem.detail));
  }
  const std::string problems = short_list(skipped, 10, "; ");
  if (index.clips.empty()) {
    throw Error(ExitCode::usage,
                fmt::format("data.validation: {} contains no usable clip: {}",
                            config.data.validation.string(),
                            problems.empty() ? "there are no videos in it" : problems));
  }
  if (!problems.empty()) log::warn("data.validation: skipped: {}", problems);
  log::info("found {} in {}: {} validation clips", index.summary, config.data.validation.string(),
            index.clips.size());
  return index;
}

data::VideoSource::Options validation_options(const TrainConfig& config) {
  data::VideoSource::Options options;
  options.crop.frames = (config.validation_frames - 1) / 4 * 4 + 1;
  options.crop.width = config.data.width;
  options.crop.height = config.data.height;
  options.crop.margin = 1.0;
  options.crop.extra_frames = 0;
  options.crop.flip = false;
  options.scale = config.scale;
  return options;
}

/// Pairs are not degraded, so they also serve a program that lacks an operator of the degradation.
std::shared_ptr<const degrade::Pipeline> validation_pipeline(const TrainConfig& config,
                                                             const data::ClipIndex& index) try {
  const auto is_pair = [](const data::Clip& clip) { return clip.lq != nullptr; };
  return std::ranges::all_of(index.clips, is_pair) ? nullptr : make_pipeline(config);
} catch (const Error& error) {
  throw Error(error.code(), fmt::format("data.validation cannot be degraded: {}", error.what()));
}

class Clips {
 public:
  Clips(const TrainConfig& config, c10::Device device, const Warn& warn)
      : device_(device),
        folder_(config.output / "pictures"),
        index_(index_validation_set(config, warn)),
        options_(validation_options(config)),
        pipeline_(validation_pipeline(config, index_)),
        source_(index_, options_, pipeline_),
        sharpen_(config.kind->validation_sharpening(config)),
        metric_(config.best.metric),
        label_(config.evaluation ? "validation crops: " : ""),
        distance_(make_distance(config.best, device)) {
    for (std::size_t i = 0; i < std::min(kKept, source_.epoch_size()); ++i) {
      throw_if_interrupted();
      samples_.push_back(make_sample(i));
    }
    fs::create_directories(folder_);
  }

  ValidationResult score(TrainableModel& model, std::int64_t step) {
    at::Tensor sums = at::zeros({2, 4}, at::kDouble);  // of the model and of bicubic
    double distance = 0, count = 0;
    Progress progress("validating", "clips", clip_count_);
    for (std::size_t i = 0; i < source_.epoch_size(); ++i) {
      progress.update(static_cast<std::int64_t>(i));
      throw_if_interrupted();
      const data::TrainingSample sample = i < kKept ? samples_[i] : make_sample(i);
      const at::Tensor lq = sample.lq.unsqueeze(0).to(device_);
      const TrainableModel::Output restored = model.forward(lq.clone());  // may change it in place
      const at::Tensor output = restored.video[0].cpu();
      const at::Tensor weights = detail_weights(sample.hq);
      count += weights.mean().item<double>();
      sums += at::stack(
          {scores_of(output, sample.hq, weights), bicubic_scores(i, sample, weights)});
      if (distance_) distance += distance_of(restored.video[0], sample.hq, weights);
      if (i >= kDrawn) continue;
      const std::int64_t middle = sample.hq.size(1) / 2;
      cv::Mat row;
      cv::hconcat(std::vector<cv::Mat>{routing::picture_of(bicubic_of(sample), middle),
                                       routing::picture_of(output, middle),
                                       routing::picture_of(sample.hq, middle)},
                  row);
      if (auto* oasis = dynamic_cast<TrainableOasis*>(&model); oasis && oasis->has_encoder()) {
        const at::Tensor target = oasis->encode(sample.hq.unsqueeze(0).to(device_));
        const auto latents = latents_side_by_side(
            {oasis->project(lq)[0].cpu(), restored.latent[0].cpu(), target[0].cpu()},
            target.size(2) / 2, {row.cols / 3, row.rows});
        cv::vconcat(row, latents, row);
      }
      // A full disk must not end the run here, before it can make room for a checkpoint.
      const auto file = folder_ / fmt::format("clip{:02}-step{:07}.png", i, step);
      const std::string problem = failure_of([&] { media::write_png(file, row); });
      if (!problem.empty()) log::warn("{}", problem);
    }
    progress.update(clip_count_);
    progress.finish();
    const at::Tensor means = sums / count;
    distance /= count;
    const auto mean = means.accessor<double, 2>();
    const auto ours = mean[0], plain = mean[1];
    log::info(
        "step {}: {}PSNR-Y {:.2f} dB, bicubic {:.2f} dB ({:+.2f}); SSIM-Y {:.4f} ({:+.4f}); E*_warp "
        "{:.2f} ({:+.2f}); sharpness {:.2f} ({:+.2f})",
        step, label_, ours[0], plain[0], ours[0] - plain[0], ours[1], ours[1] - plain[1], ours[2],
        ours[2] - plain[2], ours[3], ours[3] - plain[3]);
    ValidationResult result{metric_ == BestMetric::ssim ? ours[1] : ours[0],
                            {{"validation/psnr_y", ours[0]},
                             {"validation/gain_db", ours[0] - plain[0]},
                             {"validation/ssim_y", ours[1]},
                             {"validation/ewarp", ours[2]},
                             {"validation/ewarp_bicubic", plain[2]},
                             {"validation/sharpness", ours[3]},
                             {"validation/sharpness_bicubic", plain[3]},
                             {"validation/weight", count}}};
    if (!distance_) return result;
    const std::string& name = best_metric_names()[static_cast<std::size_t>(metric_)].first;
    log::info("step {}: {}{} {:.4f}", step, label_, name, distance);
    result.row["validation/" + name] = distance;
    result.score = -distance;
    return result;
  }

 private:
  /// So many clips stay in memory; Vimeo-90K's test set has 7,824.
  static constexpr std::size_t kKept = 100;
  static constexpr std::size_t kDrawn = 16;  ///< the number of clips that get an image

  at::Tensor bicubic_of(const data::TrainingSample& sample) const {
    const at::Tensor lq = sample.lq.unsqueeze(0).to(device_);
    return model::bicubic_upscale(lq, sample.hq.size(-1) / lq.size(-1))[0].cpu();
  }

  /// Scores a clip again only if its sample has changed, as when another replaces a deleted one.
  at::Tensor bicubic_scores(std::size_t i, const data::TrainingSample& sample,
                            const at::Tensor& weights) {
    at::Tensor scores = bicubic_scores_[static_cast<std::int64_t>(i)];
    const auto checksum = (sample.hq.sum(at::kDouble) + sample.lq.sum(at::kDouble)).item<double>();
    if (checksum != checksums_[i]) scores.copy_(scores_of(bicubic_of(sample), sample.hq, weights));
    checksums_[i] = checksum;
    return scores;
  }

  data::TrainingSample make_sample(std::size_t i) const try {
    const std::size_t count = source_.epoch_size();
    const std::uint64_t uid = kFirstUid / count * count + i;
    data::TrainingSample sample = source_.sample(uid);
    if (is_flat(sample)) find_detail(index_.clips[data::clip_of_sample(uid, count, 0)], sample);
    if (sharpen_) sample.hq = data::sharpen(sample.hq, *sharpen_);
    return sample;
  } catch (const Error& error) {
    if (error.code() != ExitCode::unreadable_input) throw;
    throw Error(error.code(), "the clips of data.validation are no longer readable");
  }

  static bool is_flat(const data::TrainingSample& sample) {
    return detail_weights(sample.hq).mean().item<double>() < kFlatWeight;
  }

  /// Replaces `sample` with another crop of `clip` that is not flat, if a few draws find one.
  void find_detail(const data::Clip& clip, data::TrainingSample& sample) const {
    constexpr std::uint64_t draws = 8;
    data::ClipIndex alone;
    alone.clips = {clip};
    const data::VideoSource crops(std::move(alone), options_, pipeline_);
    for (std::uint64_t draw = 0; draw < draws && is_flat(sample); ++draw) {
      data::TrainingSample other = crops.sample(kFirstUid + draw);
      if (!is_flat(other)) sample = std::move(other);
    }
  }

  /// The weighted mean over the frames, one at a time to bound the memory.
  double distance_of(const at::Tensor& video, const at::Tensor& truth,
                     const at::Tensor& weights) const {
    double sum = 0;
    for (std::int64_t t = 0; t < video.size(1); ++t) {
      const auto frame = [&](const at::Tensor& clip) {
        return clip.select(1, t).unsqueeze(0).to(device_, at::kFloat).clamp(-1, 1);
      };
      sum += weights[t].item<double>() * distance_(frame(video), frame(truth)).item<double>();
    }
    return sum / static_cast<double>(video.size(1));
  }

  c10::Device device_;
  fs::path folder_;
  data::ClipIndex index_;
  data::VideoSource::Options options_;
  std::shared_ptr<const degrade::Pipeline> pipeline_;
  data::VideoSource source_;
  std::optional<data::SharpenOptions> sharpen_;
  BestMetric metric_;
  const char* label_;  ///< tells the logged scores from those of the test sets
  Distance distance_;
  std::vector<data::TrainingSample> samples_;
  std::int64_t clip_count_ = static_cast<std::int64_t>(source_.epoch_size());
  at::Tensor bicubic_scores_ = at::zeros({clip_count_, 4}, at::kDouble);
  std::vector<double> checksums_ = std::vector<double>(source_.epoch_size(), NAN);
};

ValidationResult score_start(Clips& clips, TrainConfig config, const fs::path& start,
                             c10::Device device) {
  config.start = start;
  std::unique_ptr<TrainableModel> model;
  // It may not load by itself: the run could replace a custom pattern that this program lacks.
  const std::string problem = failure_of([&] { model = config.kind->load_start(config, device); });
  if (!model) {
    log::warn("the start model is not scored, so the result cannot be compared: {}", problem);
    return {};
  }
  const at::NoGradGuard no_grad;
  return clips.score(*model, 0);
}

}  // namespace

data::ClipIndex index_validation_clips(const TrainConfig& config) {
  data::IndexOptions indexing;
  indexing.least_width = static_cast<int>(config.data.width);
  indexing.least_height = static_cast<int>(config.data.height);
  indexing.stills = false;
  indexing.each_once = indexing.shared = true;
  indexing.threads = static_cast<int>(config.data.threads);
  indexing.dataset = config.dataset(config.data.validation_options);
  const auto indexed = [&] {
    return data::index_clips(config.data.validation, indexing, config.output / "validation.json");
  };
  data::ClipIndex index = indexed();
  if (index.clips.empty() && index.skipped_photos > 0) {
    indexing.stills = true;
    index = indexed();
  }
  return index;
}

Validation make_validation(const TrainConfig& config, c10::Device device, int rank,
                           const Warn& warn, const fs::path& start) {
  if (config.data.validation.empty()) return {};
  if (rank != 0) {
    return [](TrainableModel&, std::int64_t) { return ValidationResult{}; };
  }
  const auto clips = std::make_shared<Clips>(config, device, warn);
  const ValidationResult of_start =
      start.empty() ? ValidationResult() : score_start(*clips, config, start, device);
  // A model without a start folder is scored as it was built.
  return [clips, of_start, is_stored = !config.start.empty()](TrainableModel& model,
                                                              std::int64_t step) {
    return step == 0 && is_stored ? of_start : clips->score(model, step);
  };
}

}  // namespace oasis::train

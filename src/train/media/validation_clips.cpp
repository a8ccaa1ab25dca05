#include "train/media/validation_clips.h"

#include <ATen/ATen.h>
#include <fmt/format.h>

#include <memory>

#include "data/video_source.h"
#include "flow/dis_flow.h"
#include "media/image/picture_bytes.h"
#include "metrics/pixel_scores.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"
#include "oasis/metrics/ewarp.h"
#include "routing/media/pictures.h"
#include "train/media/latent_picture.h"
#include "train/media/sharpness.h"
#include "train/media/training_samples.h"
#include "train/models/trainable_oasis.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

// Far from the numbers of training samples.
constexpr std::uint64_t kFirstUid = std::uint64_t{1} << 40;

/// Of `[3, T, H, W]` in [-1, 1] as 8-bit pictures, means over the frames: PSNR (dB) and SSIM of
/// BT.601 luma; E* in `clean` mode with the flow of the clip itself by DIS, 0 for a single frame;
/// `relative_sharpness`.
at::Tensor scores_of(const at::Tensor& video, const at::Tensor& truth) {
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
  return at::tensor({metrics::psnr(ours, frames(truth), luma).clamp_max(100).mean().item<double>(),
                     metrics::ssim(ours, frames(truth), luma).mean().item<double>(), ewarp,
                     relative_sharpness(video, truth)},
                    at::kDouble);
}

class Clips {
 public:
  Clips(const TrainConfig& config, c10::Device device)
      : device_(device), folder_(config.output / "pictures") {
    data::IndexOptions indexing;
    indexing.least_width = static_cast<int>(config.data.width);
    indexing.least_height = static_cast<int>(config.data.height);
    indexing.stills = false;
    indexing.each_once = true;
    const data::ClipIndex index =
        data::index_clips(config.data.validation, indexing, config.output / "validation.json");
    std::string problems;
    for (const auto& problem : index.problems) {
      problems += fmt::format("{}{}: {} ({})", problems.empty() ? "" : "; ", problem.path.string(),
                              data::to_string(problem.kind), problem.detail);
    }
    if (index.clips.empty()) {
      throw Error(ExitCode::usage,
                  fmt::format("data.validation: {} contains no usable clip: {}",
                              config.data.validation.string(),
                              problems.empty() ? "there are no videos in it" : problems));
    }
    if (!problems.empty()) log::warn("data.validation: skipped: {}", problems);
    data::VideoSource::Options options;
    options.crop.frames = (config.validation_frames - 1) / 4 * 4 + 1;
    options.crop.width = config.data.width;
    options.crop.height = config.data.height;
    options.crop.margin = 1.0;
    options.crop.extra_frames = 0;
    options.crop.flip = false;
    options.seed = 0;
    const data::VideoSource source(index, options, make_pipeline(config.degradation));
    for (std::size_t i = 0; i < index.clips.size(); ++i) {
      samples_.push_back(source.sample(kFirstUid / index.clips.size() * index.clips.size() + i));
      at::Tensor& hq = samples_.back().hq;
      if (config.sharpen) hq = data::sharpen(hq, *config.sharpen);
    }
    fs::create_directories(folder_);
    log::info("{} validation clips", samples_.size());
  }

  ValidationResult score(TrainableModel& model, std::int64_t step) const {
    at::Tensor sums = at::zeros({2, 4}, at::kDouble);  // of the model and of bicubic
    for (std::size_t i = 0; i < samples_.size(); ++i) {
      const data::TrainingSample& sample = samples_[i];
      const at::Tensor lq = sample.lq.unsqueeze(0).to(device_);
      const TrainableModel::Output restored = model.forward(lq);
      const at::Tensor output = restored.video[0].cpu();
      const at::Tensor bicubic = model::bicubic_x4(lq)[0].cpu();
      sums += at::stack({scores_of(output, sample.hq), scores_of(bicubic, sample.hq)});
      const std::int64_t middle = sample.hq.size(1) / 2;
      cv::Mat row;
      cv::hconcat(std::vector<cv::Mat>{routing::picture_of(bicubic, middle),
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
      media::write_png(folder_ / fmt::format("clip{:02}-step{:07}.png", i, step), row);
    }
    const at::Tensor means = sums / static_cast<double>(samples_.size());
    const auto mean = means.accessor<double, 2>();
    const auto ours = mean[0], plain = mean[1];
    log::info(
        "step {}: PSNR-Y {:.2f} dB, bicubic {:.2f} dB ({:+.2f}); SSIM-Y {:.4f} ({:+.4f}); E*_warp "
        "{:.2f} ({:+.2f}); sharpness {:.2f} ({:+.2f})",
        step, ours[0], plain[0], ours[0] - plain[0], ours[1], ours[1] - plain[1], ours[2],
        ours[2] - plain[2], ours[3], ours[3] - plain[3]);
    return {ours[0],
            {{"validation/psnr_y", ours[0]},
             {"validation/gain_db", ours[0] - plain[0]},
             {"validation/ssim_y", ours[1]},
             {"validation/ewarp", ours[2]},
             {"validation/ewarp_bicubic", plain[2]},
             {"validation/sharpness", ours[3]},
             {"validation/sharpness_bicubic", plain[3]}}};
  }

 private:
  c10::Device device_;
  fs::path folder_;
  std::vector<data::TrainingSample> samples_;
};

}  // namespace

Validation make_validation(const TrainConfig& config, c10::Device device, int rank) {
  if (config.data.validation.empty()) return {};
  if (rank != 0) {
    return [](TrainableModel&, std::int64_t) { return ValidationResult{}; };
  }
  const auto clips = std::make_shared<Clips>(config, device);
  return [clips](TrainableModel& model, std::int64_t step) { return clips->score(model, step); };
}

}  // namespace oasis::train

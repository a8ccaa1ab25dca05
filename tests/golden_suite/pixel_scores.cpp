#include "metrics/pixel_scores.h"

#include <ATen/TensorOperators.h>
#include <fmt/format.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>

#include "media/image/image_io.h"
#include "oasis/eval/evaluator.h"
#include "registry.h"

// PSNR and SSIM: their cases differ in nothing but the score.

namespace oasis::golden {
namespace {

namespace fs = std::filesystem;

// The frames `[F, 3, H, W]` as a folder of images.
fs::path write_clip(const fs::path& folder, const at::Tensor& clip) {
  fs::create_directory(folder);
  for (std::int64_t t = 0; t < clip.size(0); ++t) {
    const at::Tensor values = (clip[t].to(at::kFloat) / 255.0).contiguous();
    media::Frame frame;
    frame.resize(static_cast<int>(clip.size(3)), static_cast<int>(clip.size(2)));
    std::copy_n(values.const_data_ptr<float>(), values.numel(), frame.rgb.begin());
    media::write_png(folder / fmt::format("{}.png", t), frame);
  }
  return folder;
}

// Clips of different sizes by the protocol `dove`, through files as a user has them.
void check_video(const Fixture& fixture) {
  const auto& config = fixture.config();
  const std::string channel = config.at("channel");
  const std::string metric = fixture.area() + (channel == "rgb" ? "_rgb" : "_y");
  std::vector<std::string> choices = {
      fmt::format("frames.border={}", config.value("crop_border", 0)),
      fmt::format("frames.centred={}", config.value("is_center", false))};
  // These fixtures fit at the top left, so a centre crop must be forced, as --align does.
  if (config.value("is_center", false)) choices.emplace_back("frames.align=crop");
  if (channel != "rgb") choices.push_back(fmt::format("{}.y={}", fixture.area(), channel));
  eval::EvaluationOptions options;
  options.protocol = eval::load_protocol("dove", choices);
  options.metrics = {metric};
  options.pictures = false;
  std::string name = (fs::temp_directory_path() / "oasis-golden-XXXXXX").string();
  const fs::path folder = mkdtemp(name.data());
  const eval::ClipPair pair = {"clip",
                               write_clip(folder / "pred", fixture.input("pred")),
                               write_clip(folder / "ref", fixture.input("ref")),
                               {},
                               ""};
  const auto evaluation = eval::evaluate({pair}, options);
  fs::remove_all(folder);
  const double score = evaluation.result.clips.at(0).scores.at(metric);
  fixture.expect_close("video", at::scalar_tensor(score, at::kDouble));
}

using Score = at::Tensor (*)(const at::Tensor&, const at::Tensor&, const metrics::ScoreOptions&);

void check_score(const Fixture& fixture, Score score) {
  const auto& config = fixture.config();
  if (config.contains("protocol")) return check_video(fixture);
  metrics::ScoreOptions options;
  options.variant = metrics::score_variant_from(config.at("variant"));
  options.channels = metrics::score_channels_from(config.at("channel"));
  options.crop_border = config.value("crop_border", 0);
  fixture.expect_close(fixture.area(), score(fixture.input("pred"), fixture.input("ref"), options));
}

const AreaRegistration psnr("psnr", [](const Fixture& f) { check_score(f, &metrics::psnr); });
const AreaRegistration ssim("ssim", [](const Fixture& f) { check_score(f, &metrics::ssim); });

}  // namespace
}  // namespace oasis::golden

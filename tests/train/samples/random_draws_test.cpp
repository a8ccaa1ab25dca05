// Each random draw of a training sample depends on the seed and on the sample, and on nothing else.
#ifdef OASIS_WITH_MEDIA

#include <gmock/gmock.h>

#include <functional>
#include <map>

#include "../loop/toy_run.h"
#include "../lossless_clip.h"
#include "../small_run.h"
#include "data/packed_samples.h"
#include "train/loop/objective.h"
#include "train/samples/training_samples.h"

namespace oasis::train::testing {
namespace {

using Drawn = std::map<std::string, double>;

/// `observe` returns what is drawn for a sample with the seed of `config`.
void expect_random(TrainConfig& config, const std::vector<std::string>& names,
                   const std::function<Drawn(std::uint64_t)>& observe) {
  config.seed = 0;
  const Drawn first = observe(0);
  EXPECT_EQ(observe(0), first);
  for (const bool by_seed : {false, true}) {
    std::vector<std::string> constant = names;
    for (std::uint64_t n = 1; n < 32 && !constant.empty(); ++n) {
      config.seed = by_seed ? n : 0;
      const Drawn drawn = observe(by_seed ? 0 : n);
      std::erase_if(constant, [&](const auto& name) { return drawn.at(name) != first.at(name); });
    }
    EXPECT_THAT(constant, ::testing::IsEmpty()) << (by_seed ? "with any seed" : "in any sample");
  }
}

/// Reads the draws from a crop of a clip whose red, green and blue grow with x, y and time.
Drawn drawn_in(const data::TrainingSample& sample) {
  const auto red = sample.hq[0][0], green = sample.hq[1][0];
  const auto number = [](const at::Tensor& value) { return value.item<double>(); };
  return {
      {"x", number(red.min())},
      {"y", number(green.min())},
      {"frame", number(sample.hq[2].min())},
      {"flip", number(red[0][0] > red[-1][-1])},
      {"turn", number(green[0][0] > green[-1][-1])},
      {"transpose", number((red[0][0] - red[-1][0]).abs() > 0.1)},
      {"shrink", number(red.max() - red.min() > 1.5)},
      {"clip", sample.origin.starts_with("a.mkv")},
      {"plan", static_cast<double>(std::hash<std::string>()(sample.degradation))},
      {"pixels", number((127 * sample.lq).to(at::kLong).square().sum())}};  // in any orientation
}

using RandomDraws = ToyRun;

TEST_F(RandomDraws, OfCropsAndDegradationsDependOnTheSeedAndTheSample) {
  const at::Tensor ramps =
      at::stack(at::meshgrid({at::arange(9.0), at::arange(128.0), at::arange(128.0)}, "ij"), 1)
          .flip(1);
  const at::Tensor frames = ramps * 2 / 255;
  for (const char* name : {"clips/a.mkv", "clips/b.mkv", "pairs/hq/a.mkv"}) {
    write_lossless_clip(folder_ / name, frames);
  }
  write_lossless_clip(folder_ / "pairs/lq/a.mkv", at::avg_pool2d(frames, 4));
  make_clip("photo.png", "-i clips/a.mkv -frames:v 1");
  const at::Tensor hq = frames.transpose(0, 1) * 2 - 1;
  data::PackedWriter packed(folder_ / "packed", 2);
  packed.add({0, hq, at::avg_pool2d(hq, 4), "a.mkv", ""}, 0);
  packed.add({1, hq, at::avg_pool2d(hq, 4), "b.mkv", ""}, 1);
  packed.finish();
  const auto noise = [this](const std::string& most) {
    return "degradation=" +
           write_file(most + ".yaml",
                      "degradation: {scale: 4, pipeline: [{op: resize_to_target, interp: {linear: "
                      "0, area: 1, cubic: 0}}, {op: noise, types: {gaussian: 1, poisson: 0}, "
                      "gray_prob: 0, sigma: {range: [9, " +
                          most + "]}}]}")
               .string();
  };
  const std::string wide = "data.width=128", high = "data.height=128";  // the whole photo
  const std::vector<std::tuple<std::string, Overrides, Overrides>> table = {
      {"clips", {}, {"clip", "x", "y", "frame", "flip", "turn", "transpose"}},
      {"clips/a.mkv", {"data.margin=4", "data.extra_frames=8"}, {"x", "y", "frame"}},
      {"clips/a.mkv", {"data.shrink=0.5"}, {"shrink"}},
      {"pairs", {}, {"x", "y", "frame", "flip", "turn", "transpose"}},
      {"packed", {}, {"clip", "x", "y", "frame", "flip", "turn", "transpose"}},
      {"photo.png", {wide, high, "data.frames=5"}, {"pixels"}},  // the camera's path
      {"photo.png", {wide, high, "data.stills=still", noise("9")}, {"pixels"}},
      {"photo.png", {noise("30")}, {"plan"}}};
  for (auto [videos, settings, names] : table) {
    SCOPED_TRACE(videos + " " + ::testing::PrintToString(settings));
    settings.insert(
        settings.begin(),
        {"network.layers=1", "loss.pixel=mse", "degradation=bicubic",
         "data={frames: 1, width: 64, height: 64, margin: 1, extra_frames: 0}", "data.turn=true",
         "data.check_content=false", "data.train=" + (folder_ / videos).string()});
    TrainConfig config = load_train_config(file_, settings);
    expect_random(config, names, [&config](std::uint64_t uid) {
      return drawn_in(make_source(config, [](const auto&) {})->sample(uid));
    });
  }
}

TEST_F(RandomDraws, OfTheTrainerDependOnTheSeedAndTheSample) {
  static Drawn drawn;
  TrainConfig config;
  const auto expect_of_passes = [&config](const Extensions& extensions, const Overrides& names) {
    Objective objective(config, at::kCPU, extensions, {});
    data::TrainingSample sample = WavesSource().sample(0);
    sample.lq.zero_();
    expect_random(config, names, [&](std::uint64_t uid) {
      sample.uid = uid;
      DeviceValues values;
      objective.backward({sample}, 0, 1, false, values);
      return drawn;
    });
  };

  model::initialise_model_folder(config.start = folder_ / "start", smallest_with_rescaler(), 1);
  config.head_map = "all_global";
  config.loss.latent = config.loss.warp = 0;
  config.loss.shift = 15;
  config.clean_fraction = 0.5;
  oasis_settings(config).decoded_frames = 1;
  config.supplied.losses = true;
  const auto spy = make_loss_term("spy", 1, [](const LossInputs& in) {
    drawn = {{"shift y", in.shifts.at(0)[0]},
             {"shift x", in.shifts.at(0)[1]},
             {"clean", in.lq.any().item<double>()},
             {"decoded frame", in.hq.flatten()[0].item<double>()},
             {"default generator", at::rand({}).item<double>()}};
    return in.video.mean();
  });
  expect_of_passes({.losses = [&spy](c10::Device) { return LossTerms{spy}; }},
                   {"shift y", "shift x", "clean", "decoded frame", "default generator"});

  // The gradient of the frames begins where the part that LPIPS sees does.
  struct Frames : TrainableModel {
    Frames() { trained_ = {{"frames", at::rand({1, 3, 5, 64, 64}).requires_grad_()}}; }
    Output forward(const at::Tensor& /*lq*/, const at::Tensor& /*condition*/) override {
      const at::Tensor video = trained_[0].second.clone();
      video.register_hook([](const at::Tensor& gradient) {
        const at::Tensor corner = gradient.nonzero().amin(0);
        drawn = {{"frame", corner[2].item<double>()},
                 {"y", corner[3].item<double>()},
                 {"x", corner[4].item<double>()}};
      });
      return {{}, video};
    }
  };
  write_lpips(folder_);
  LossConfig& loss = config.loss;
  loss.lpips_trunk = folder_ / "trunk.safetensors";
  loss.lpips_linear = folder_ / "linear.safetensors";
  loss.pixel = PixelLoss::off;
  loss.lpips = losses::LpipsNet::alex;
  loss.lpips_frames = 1;
  loss.lpips_crop = 32;
  loss.shift = 0;
  config.kind = custom_run();
  expect_of_passes(
      {.model = [](c10::Device, c10::ScalarType) { return std::make_unique<Frames>(); }},
      {"frame", "y", "x"});
}

TEST_F(RandomDraws, OfTheConditionDependOnTheSeedAndTheSample) {
  TrainConfig config = small_run(folder_, "run", 1);
  model::initialise_model_folder(config.start, smallest_model(), 1);
  wake_last_layer(config.start, "decoder.safetensors", smallest_model().decoder->zero_layer());
  oasis_settings(config).condition_dropout = 0.5;
  Objective objective(config, at::kCPU, {}, {});
  data::TrainingSample sample = small_waves()->sample(0);
  expect_random(config, {"condition"}, [&](std::uint64_t uid) {
    sample.uid = uid;
    DeviceValues values;
    objective.backward({sample}, 0, 1, false, values);
    return Drawn{{"condition", values.at("loss").item<double>()}};
  });
}

}  // namespace
}  // namespace oasis::train::testing

#endif  // OASIS_WITH_MEDIA

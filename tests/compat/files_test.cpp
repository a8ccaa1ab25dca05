// Files written by released versions still load, and give the same numbers.
#include <gmock/gmock.h>
#include <torch/types.h>

#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "core/files/file_hash.h"
#include "data/packed_samples.h"
#include "jobs/upscale_file.h"
#include "oasis/core/error.h"
#include "oasis/eval/evaluator.h"
#include "oasis/eval/results_file.h"
#include "released.h"
#include "routing/media/route.h"
#include "train/packing/whole_clips.h"
#include "train/train_config.h"

namespace oasis::compat {
namespace {

class StoredFiles : public Released {};

TEST_P(StoredFiles, AreAsTheyWereMade) {
  std::istringstream sums(read_file(kept("SHA256SUMS")));
  int files = 0;
  for (std::string hash, name; sums >> hash >> name; ++files) {
    EXPECT_EQ(file_hash(kept(name)), "sha256:" + hash) << name;
  }
  EXPECT_GT(files, fs::exists(kept("run")) ? 50 : 10);
}

INSTANTIATE_TEST_SUITE_P(, StoredFiles, testing::ValuesIn(releases_with("SHA256SUMS")), commit_of);

class Files : public Released {};

TEST_P(Files, ModelsMakeTheSamePictures) {
  int models = 0;
  for (const auto& entry : fs::directory_iterator(kept("models"))) {
    if (entry.is_directory()) continue;  // NAME.mkv is the stored output of the model NAME/
    const std::string name = entry.path().stem().string();
    jobs::FileOptions options;
    options.input = kept("set/lq/seed0/one.mkv");
    options.output = folder_ / "out.mkv";
    options.model = name == "light" ? kept("run/model") : kept("models/" + name);
    options.writing.codec = "ffv1";
    options.writing.overwrite = true;
    options.device = "cpu";
    options.precision = "fp32";
    // These releases applied no colour correction.
    if (GetParam() == "b7f2570" || GetParam() == "ec361b7") options.scene.color_fix = "none";
    upscale_file(options);
    // For these models, all stored frames but the first went through the release's stabiliser,
    // which may have changed since.
    const bool stabilised = name == "rrdb" || name == "compact";
    // Rounding may differ by one code value.
    EXPECT_LT(difference(options.output, entry.path(), stabilised ? 1 : 100).most, 1.5) << name;
    ++models;
  }
  EXPECT_GE(models, 5);
}

TEST_P(Files, PackedSamplesHaveTheirValues) {
  data::PackedOptions options;
  options.frames = 5;
  options.width = options.height = 64;
  options.flip = false;
  const data::PackedSource source(kept("samples"), options);
  std::map<std::int64_t, std::int64_t> sums;  // byte sum of each HQ clip -> that of its LQ clip
  const auto sum_of = [](const at::Tensor& clip) {
    return ((clip + 1) * 127.5).round().sum(at::kLong).item<std::int64_t>();
  };
  for (std::uint64_t uid = 0; uid < source.epoch_size(); ++uid) {
    const auto sample = source.sample(uid);
    sums[sum_of(sample.hq)] = sum_of(sample.lq);
  }
  std::istringstream stated(read_file(kept("samples.txt")));
  std::int64_t hq = 0, lq = 0;
  std::size_t count = 0;
  for (; stated >> hq >> lq; ++count) EXPECT_EQ(sums[hq], lq);
  EXPECT_EQ(count, source.epoch_size());
}

TEST_P(Files, ATrainingGoesOnAsItWouldHave) {
  copied("run");
  copied("samples");
  copied("train.yaml");
  copied("start");
  ASSERT_TRUE(
      succeeds("oasis-train --config train.yaml --set train.steps=4 --resume auto --device cpu "
               "--threads 1 --quiet"));
  expect_losses_of_4_steps(folder_ / "run/log.csv", kept("log_of_4_steps.csv"));
}

TEST_P(Files, AnEvaluationSetIsGoneOnWith) {
  const fs::path set = copied("set");
  copied("clips");
  train::TrainConfig config =
      train::load_train_config(kept("train.yaml"), {"start=" + kept("start").string(),
                                                    "data.train=" + (folder_ / "clips").string(),
                                                    "degradation=stage1", "data.threads=1"});
  const auto files = [&] {
    return read_file(set / "hq/one.mkv") + read_file(set / "lq/seed0/one.mkv");
  };
  const std::string before = files();
  EXPECT_EQ(write_whole_clips(set, config, {1, 5}), 0);
  EXPECT_EQ(files(), before);
  // b7f2570 wrote set.json last, so removing it imitates an interrupted run of that release.
  fs::remove(set / "set.json");
  EXPECT_EQ(write_whole_clips(set, config, {1, 5}), 0);
  EXPECT_EQ(files(), before);
  EXPECT_TRUE(fs::exists(set / "set.json"));
}

TEST_P(Files, ResultsHaveTheNumbersOfToday) {
  if (!fs::exists(kept("results.json"))) GTEST_SKIP() << "README.md says why there are none";
  const auto then = eval::read_results(kept("results.json"));
  eval::EvaluationOptions options;
  options.protocol = eval::load_protocol("plain");
  options.metrics = {"psnr_rgb", "psnr_y", "ssim_rgb", "ssim_y", "luma_pulse"};
  ASSERT_GE(then.means.size(), options.metrics.size());
  options.pictures = false;
  const auto now =
      eval::evaluate(eval::pair_clips(kept("models/light.mkv"), kept("set/hq/one.mkv")), options);
  for (const auto& [key, mean] : then.means) {
    ASSERT_TRUE(now.result.means.contains(key)) << key;
    EXPECT_NEAR(now.result.means.at(key), mean, 1e-5 * std::abs(mean) + 1e-9) << key;
  }
}

TEST_P(Files, ARoutingIsGoneOnWithAndGivesTheSameMap) {
  routing::RouteOptions options;
  options.out = copied("routing");
  options.model = kept("run/model");
  options.videos = kept("clips");
  options.count = 1;
  options.clip.frames = 5;
  options.clip.crop_width = options.clip.crop_height = 64;
  options.device = "cpu";
  options.precision = "fp32";
  const std::string map = without_note(read_file(options.out / "head_map.yaml"));
  EXPECT_EQ(route(options).from_earlier_run, 1);
  EXPECT_EQ(without_note(read_file(options.out / "head_map.yaml")), map);
  fs::remove_all(options.out / "statistics");
  EXPECT_EQ(route(options).from_earlier_run, 0);
  EXPECT_EQ(without_note(read_file(options.out / "head_map.yaml")), map);
}

TEST_P(Files, ConfigurationsAreUnderstood) {
  int files = 0;
  for (const auto& entry : fs::directory_iterator(kept("configs"))) {
    if (entry.is_directory()) continue;
    try {
      train::load_train_config(entry.path(), {});
    } catch (const Error& error) {  // the only acceptable error is that input files are missing
      EXPECT_THAT(error.what(),
                  testing::ContainsRegex("names (a file|files) that (is|are) missing"));
    }
    ++files;
  }
  EXPECT_GE(files, 5);
}

INSTANTIATE_TEST_SUITE_P(, Files, testing::ValuesIn(releases_with("run")), commit_of);

}  // namespace
}  // namespace oasis::compat

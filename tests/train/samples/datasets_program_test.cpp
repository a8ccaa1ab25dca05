// Runs the programs on datasets and weights in the formats of other projects.
#ifdef OASIS_WITH_MEDIA
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <csignal>
#include <nlohmann/json.hpp>

#include "../small_run.h"
#include "checkpoint/safetensors.h"
#include "data/pack_record.h"
#include "model/model_folder.h"
#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/waiting.h"

namespace oasis::train {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kEarlier = "was begun by an earlier release";

class DatasetPrograms : public test::FolderTest {
 protected:
  DatasetPrograms() {
    model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 3);
    const std::string common =
        "output: run\nprecision: fp32\ndegradation: bicubic\nbatch: {global: 1}\n"
        "data: {train: set, frames: 5, width: 64, height: 64, threads: 1, stills: skip}\n";
    write_file("oasis.yaml", common +
                                 "start: start\nhead_map: all_global\n"
                                 "train: {parts: all, steps: 2, validation_frames: 5}\n"
                                 "loss: {latent: off, lpips: off, warp: off}\n");
    write_file("compact.yaml", common +
                                   "network: {channels: 4, layers: 1}\n"
                                   "train: {steps: 2, validation_frames: 1}\n"
                                   "loss: {lpips: off, warp: off}\n");
  }

  void add_clip(const std::string& name, const std::string& size = "96x72", int frames = 7) const {
    make_clip(name,
              fmt::format("-i {}/samples/sample.mp4 -s {} -frames:v {} {}", test::source_dir(),
                          size, frames, name.ends_with(".mkv") ? "-c:v ffv1" : ""));
  }
  void add_pair() const {
    add_clip("set/hq/a.mkv");
    add_clip("set/lq/a.mkv", "24x18");
  }
  /// Writes a clip whose content depends on `seed`.
  void add_scene(const std::string& name, int seed, const std::string& size = "96x72") const {
    make_clip(name, fmt::format("-f lavfi -i color=gray:s=16x12,noise=alls=100:all_seed={} -s {} "
                                "-frames:v 5 -c:v ffv1",
                                seed, size));
  }
  static std::string isolated(const std::string& command) {
    return "export OASIS_MODELS_DIR=$PWD/installed XDG_CONFIG_HOME=$PWD/config; " + command;
  }
  int run(const std::string& command) const { return shell(isolated(test::forked(command))); }
  int train(const std::string& config, const std::string& options = "") const {
    return run(fmt::format("oasis-train --threads 1 --config {}.yaml {}", config, options));
  }
  /// Returns the values of `name` in the run's log.
  std::vector<double> logged(const std::string& name) const {
    const Curve curve = read_curves(folder_ / "run")[name];
    std::vector<double> values(curve.size());
    std::ranges::transform(curve, values.begin(), &Curve::value_type::second);
    return values;
  }
  /// Removes the key at `pointer` from a JSON file, to imitate an earlier release.
  void forget(const std::string& file, const std::string& pointer) const {
    auto json = nlohmann::json::parse(read_file(file));
    const nlohmann::json::json_pointer key(pointer);
    json.at(key.parent_pointer()).erase(key.back());
    write_file(file, json.dump());
  }
};

TEST_F(DatasetPrograms, ShortFramesNameTheSettingsThatFitAndThenTrain) {
  add_clip("set/00001/0266/im%d.png");
  EXPECT_EQ(train("oasis", "--set data.frames=17 --set data.width=640 --set data.height=320"), 2);
  EXPECT_THAT(said(), HasSubstr("--set data.frames=5 --set data.width=96 --set data.height=64"));
  ASSERT_EQ(train("oasis", "--set data.validation=set"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("found 1 folder of frames in set: 1 clips to train on"));
  EXPECT_THAT(said(), HasSubstr("found 1 folder of frames in set: 1 validation clips"));
  const std::string route = "oasis-route --model run/model --videos set --threads 1";
  EXPECT_EQ(run(route), 3);
  EXPECT_THAT(said(), HasSubstr("--frames 5 fits"));
  ASSERT_EQ(run(route + " --frames 5"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("found 1 folder of frames"));
  EXPECT_EQ(run(route + " --frames 5 --out run/model"), 2) << "that would change a trained model";
}

TEST_F(DatasetPrograms, SkippedPhotosAreMentioned) {
  add_clip("set/cat.png", "96x72", 1);
  EXPECT_EQ(run("oasis-data check --config oasis.yaml"), 2);
  EXPECT_THAT(said(), HasSubstr("--set data.stills=motion"));
}

TEST_F(DatasetPrograms, APairedRunThatIsKilledResumesToTheSameBits) {
  add_pair();
  ASSERT_EQ(run("oasis-data check --config oasis.yaml"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("1 pairs"));
  const std::string command =
      "oasis-train --threads 1 --config oasis.yaml --set data.validation=set --resume "
      "--set train.steps=5 --set train.save_every=1 --set output=";
  ASSERT_EQ(run(command + "whole"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("found 1 pair among 2 videos in set: 1 validation clips"));
  const pid_t child = test::start_stepping(isolated("exec " + command + "run --quiet"), folder_);
  ASSERT_TRUE(test::step_until_exists(child, folder_ / "run/checkpoints/step-00000002"));
  ASSERT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
  ASSERT_EQ(run(command + "run"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("resuming from step"));
  for (const char* file : {"dit.safetensors", "decoder_ema.safetensors"}) {
    const std::string resumed = read_file(fmt::format("run/model/{}", file));
    EXPECT_TRUE(!resumed.empty() && resumed == read_file(fmt::format("whole/model/{}", file)))
        << file;
  }
}

TEST_F(DatasetPrograms, AMismatchedPairEndsTheRunBeforeItsFirstStep) {
  add_pair();
  add_clip("set/hq/b.mkv");
  add_clip("set/lq/b.mkv", "24x18", 6);
  EXPECT_EQ(train("oasis"), 2);
  EXPECT_THAT(said(), HasSubstr("set/hq/b.mkv: it has 7 frames and its LQ set/lq/b.mkv has 6"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "run/log.csv"));
}

TEST_F(DatasetPrograms, ARunOfAnEarlierReleaseContinuesByTodaysRulesAndSaysSoOnce) {
  add_clip("set/a/%d.png");
  const std::string steps = "--set data.stills=motion --resume --set train.steps=";
  ASSERT_EQ(train("compact", steps + "2 --set data.layout=files"), 0) << said();
  ASSERT_EQ(train("compact", steps + "3 --set data.layout=files"), 0) << said();
  EXPECT_THAT(said(), AllOf(HasSubstr(": 7 clips to train on"), Not(HasSubstr(kEarlier))));
  forget("run/checkpoints/step-00000003/state.json", "/layout");
  forget("run/checkpoints/step-00000003/state.json", "/reading");
  ASSERT_EQ(train("compact", steps + "4"), 0) << said();
  EXPECT_THAT(said(), AllOf(HasSubstr(": 1 clips to train on"), HasSubstr(kEarlier),
                            HasSubstr("resuming from step 3")));
  ASSERT_EQ(train("compact", steps + "5"), 0) << said();
  EXPECT_THAT(said(), AllOf(HasSubstr(": 1 clips to train on"), Not(HasSubstr(kEarlier))));
}

TEST_F(DatasetPrograms, APackOfAnEarlierReleaseKeepsItsSamplesAndGetsNewOnesByTodaysRules) {
  add_clip("set/a/%d.png");
  const std::string pack = "oasis-data pack packed --config compact.yaml --set data.stills=motion ";
  ASSERT_EQ(run(pack + "--samples 1 --set data.layout=files"), 0) << said();
  EXPECT_EQ(run(pack + "--samples 2"), 2) << "today's packs refuse other clips";
  forget("packed/samples.json", "/made_from/reading");
  const auto shard = folder_ / "packed/samples-000000.safetensors";
  const at::Tensor stored = checkpoint::load_safetensors(shard).at("hq.00000000").clone();
  ASSERT_EQ(run(pack + "--samples 2"), 0) << said();
  EXPECT_THAT(said(), HasSubstr(kEarlier));
  EXPECT_THAT(said(), HasSubstr("was begun with other clips"));
  const auto extended = checkpoint::read_safetensors(shard);
  EXPECT_TRUE(extended.tensors().at("hq.00000000").equal(stored));
  EXPECT_THAT(extended.metadata().at("origin.00000000"), HasSubstr(".png frame "));
  EXPECT_THAT(extended.metadata().at("origin.00000001"), ::testing::StartsWith("a frame "));
  EXPECT_EQ(data::recorded_clips(folder_ / "packed").size(), 2U) << "the photo and the folder";
  EXPECT_EQ(run(pack + "--samples 3 --set seed=7"), 2);
}

TEST_F(DatasetPrograms, APackOfAnEarlierReleaseRefusesAnotherDataset) {
  add_scene("set/a.mkv", 1);
  const std::string pack = "oasis-data pack packed --config compact.yaml --samples ";
  ASSERT_EQ(run(pack + "1"), 0) << said();
  auto record = nlohmann::json::parse(read_file("packed/samples.json"));
  record["made_from"]["reading"] = "3";
  write_file("packed/samples.json", record.dump());
  ASSERT_EQ(run(pack + "2"), 0) << said();
  add_scene("set/b.mkv", 2);
  EXPECT_EQ(run(pack + "2"), 2) << said();
  EXPECT_THAT(said(), HasSubstr("data.train"));
}

TEST_F(DatasetPrograms, APackOfAnEarlierReleaseAcceptsOtherClipsOnlyFromAListOfPairs) {
  add_pair();
  add_scene("b.mkv", 1);
  const std::string pack = "oasis-data pack packed --config compact.yaml --set data.train=list.txt";
  write_file("list.txt", "set/hq/a.mkv\n");
  ASSERT_EQ(run(pack + " --samples 1"), 0) << said();
  auto record = nlohmann::json::parse(read_file("packed/samples.json"));
  record["made_from"]["reading"] = "3";
  write_file("packed/samples.json", record.dump());
  for (const char* plain_list : {"b.mkv\n", "set/hq/a.mkv\nset/lq/a.mkv\n"}) {
    write_file("list.txt", plain_list);
    EXPECT_EQ(run(pack + " --samples 2"), 2) << said();
    EXPECT_THAT(said(), HasSubstr("data.train"));
  }
  write_file("list.txt", "set/hq/a.mkv\tset/lq/a.mkv\n");
  EXPECT_EQ(run(pack + " --samples 2"), 0) << said();
  EXPECT_THAT(said(), HasSubstr("was begun with other clips"));
}

TEST_F(DatasetPrograms, AValidationClipInAPackOfAnEarlierReleaseIsStillNoticed) {
  add_scene("set/a.mkv", 1);
  add_scene("set/b.mkv", 2);
  const std::string pack = "oasis-data pack packed --config compact.yaml --samples ";
  ASSERT_EQ(run(pack + "2"), 0) << said();
  for (const char* key : {"/made_from/reading", "/clips", "/names", "/hashes", "/inputs"}) {
    forget("packed/samples.json", key);
  }
  const std::string validation = " --set data.validation=set/b.mkv";
  ASSERT_EQ(run(pack + "3" + validation), 0) << said();
  ASSERT_EQ(train("compact", "--set data.train=packed" + validation), 0) << said();
  EXPECT_THAT(said(), HasSubstr("packed clips are named like those of data.validation"));
}

TEST_F(DatasetPrograms, ASetOfAnEarlierReleaseGetsVariantsThatFitItsClips) {
  make_clip("set/a.mkv",
            "-f lavfi -i testsrc2=size=96x72:rate=50 -vf interlace -frames:v 5 -c:v ffv1");
  const std::string whole = "oasis-data pack whole --config compact.yaml --whole";
  ASSERT_EQ(run(whole + " --set data.layout=files"), 0) << said();
  const auto pixels = [&] {
    EXPECT_EQ(shell("ffmpeg -v error -i whole/lq/seed0/a.mkv -f md5 -"), 0);
    return said();
  };
  const std::string before = pixels();
  forget("whole/set.json", "/layout");
  forget("whole/set.json", "/reading");
  for (const bool is_first : {true, false}) {
    std::filesystem::remove(folder_ / "whole/lq/seed0/a.mkv");
    ASSERT_EQ(run(whole), 0) << said();
    EXPECT_EQ(said().find(kEarlier) != std::string::npos, is_first) << said();
    EXPECT_EQ(pixels(), before);
  }
}

TEST_F(DatasetPrograms, RefusalsGiveAdviceThatHelps) {
  const auto advice_on = [&](const std::string& dataset) {
    EXPECT_EQ(run("oasis-data check --config oasis.yaml --set 'data.train=" + dataset + "'"), 2);
    return said();
  };
  EXPECT_THAT(advice_on("[a, b]"), HasSubstr("one folder per line"));
  add_clip("set/tiny.mkv", "50x50", 3);
  EXPECT_THAT(advice_on("set"), Not(HasSubstr("would fit")));
  add_clip("set/short.mkv", "96x72", 3);
  EXPECT_THAT(advice_on("set"), ::testing::EndsWith("would fit --set data.frames=1\n"));
  write_file("a.csv", "video,caption\nset/short.mkv,\"A dog, running\"\nset/tiny.mkv,A cat\n");
  EXPECT_THAT(advice_on("a.csv"), HasSubstr("If they are captions"));
  EXPECT_EQ(std::ranges::count(said(), '\n'), 1) << said();
}

TEST_F(DatasetPrograms, StepsAfterTheScheduleAreAnnounced) {
  add_clip("set/a.mkv");
  const auto warns = [&](int steps, const std::string& schedule) {
    EXPECT_EQ(train("compact", fmt::format("--resume --set optimizer.warmup=0 --set train.steps={} "
                                           "--set optimizer.schedule_steps=2 "
                                           "--set optimizer.schedule={}",
                                           steps, schedule)),
              0)
        << said();
    return said().find("learning rate is 0 after step 2") != std::string::npos;
  };
  EXPECT_FALSE(warns(2, "linear"));
  EXPECT_TRUE(warns(3, "cosine"));
  EXPECT_FALSE(warns(4, "constant"));
  EXPECT_FALSE(warns(5, "cosine --set optimizer.min_lr=1e-6"));
  EXPECT_FALSE(warns(6, "multistep --set optimizer.milestones=[2]"));
  const auto positive = ::testing::Gt(0);
  EXPECT_THAT(logged("rate"),
              ::testing::ElementsAre(positive, positive, 0, positive, 1e-6, positive));
}

TEST_F(DatasetPrograms, AverageSaysThatItTakesNoPerFrameNetwork) {
  add_clip("set/a.mkv");
  ASSERT_EQ(train("compact"), 0) << said();
  EXPECT_EQ(run("oasis-convert average run/model run --out mean"), 2);
  EXPECT_THAT(said(), HasSubstr("average takes only OASIS models"));
}

TEST_F(DatasetPrograms, ValidationClipsAndExcludedOnesAreNotTrainedOn) {
  for (const int n : {0, 1, 2}) add_scene(fmt::format("set/00{}.mkv", n), n + 1);
  ASSERT_EQ(shell("mkdir val && cp set/001.mkv val/city.mkv"), 0);
  const std::string options = "--set data.validation=val --set 'data.exclude=[000]' ";
  ASSERT_EQ(train("compact", options), 0) << said();
  EXPECT_THAT(said(), HasSubstr("1 clip left out of training, since data.validation has them: "
                                "set/001.mkv (as val/city.mkv)"));
  EXPECT_THAT(said(), HasSubstr("1 excluded in set: 1 clips to train on"));
  ASSERT_EQ(run("oasis-data check --config compact.yaml --json " + options), 0) << said();
  EXPECT_THAT(said(), HasSubstr(R"("validation": "val/city.mkv")"));
  EXPECT_EQ(train("compact", options + "--resume --set 'data.exclude=[000, 002]'"), 2);
  EXPECT_THAT(said(), HasSubstr("data.check_content=false"));
  ASSERT_EQ(train("compact", options + "--set output=off --set data.check_content=false"), 0);
  EXPECT_THAT(said(), HasSubstr("2 clips to train on"));
}

TEST_F(DatasetPrograms, ANetworkTrainsAtItsOwnScale) {
  add_clip("set/a.mkv", "96x72", 5);
  for (const int scale : {1, 2, 3}) {
    ASSERT_EQ(train("compact", fmt::format("--set network.scale={0} --set output=x{0} --set "
                                           "degradation=stage1 --set data.validation=set",
                                           scale)),
              0)
        << said();
    EXPECT_EQ(model::ModelFolder(folder_ / fmt::format("x{}/model", scale)).card.scale, scale);
  }
  const std::string from_file = "--set start=x2/model/network.safetensors";
  ASSERT_EQ(run("oasis-data pack packed --config compact.yaml --samples 1 " + from_file), 0)
      << said();
  ASSERT_EQ(train("compact", from_file + " --set data.train=packed"), 0) << said();
  EXPECT_EQ(model::ModelFolder(folder_ / "run/model").card.scale, 2);

  write_file("half.yaml", "degradation: {scale: 2, pipeline: [{op: resize_to_target}]}\n");
  EXPECT_EQ(train("oasis", "--set degradation=half.yaml --set output=never"), 2);
  EXPECT_THAT(said(), HasSubstr("half.yaml has scale 2, but the model is x4"));
  EXPECT_FALSE(std::filesystem::exists(folder_ / "never"));
}

TEST_F(DatasetPrograms, StartTakesTheNameOfAModel) {
  add_clip("set/a.mkv", "96x72", 5);
  ASSERT_EQ(train("compact", "--set start=oasis-student"), 0) << said();
  EXPECT_THAT(read_file("run/model/model.yaml"), HasSubstr("from oasis-student"));
  EXPECT_EQ(train("oasis", "--set start=oasis-tiny --set output=tiny"), 0) << said();
  EXPECT_EQ(train("oasis", "--set start=realesr-animevideov3"), 2);
  EXPECT_THAT(said(), HasSubstr("use student.yaml"));
  EXPECT_EQ(train("compact", "--set start=bicubic"), 2);
  EXPECT_THAT(said(), HasSubstr("Compact networks can be trained"));
}

TEST_F(DatasetPrograms, LpipsCanSelectTheBestModel) {
  add_pair();
  testing::write_lpips(folder_);
  const std::string options =
      "--resume --set data.validation=set --set train.validate_every=1 --set optimizer.lr=0.01 "
      "--set optimizer.warmup=0 --set optimizer.ema=off ";
  ASSERT_EQ(train("compact", options + "--set train.steps=1"), 0) << said();
  EXPECT_EQ(train("compact", options + "--set train.best_metric=dists"), 2);
  EXPECT_THAT(said(), HasSubstr("oasis-models get dists lpips-vgg"));
  ASSERT_EQ(train("compact", options + "--set train.steps=5 --set train.best_metric=lpips --set "
                                       "loss.lpips=alex --set loss.lpips_trunk=trunk.safetensors "
                                       "--set loss.lpips_linear=linear.safetensors"),
            0)
      << said();
  const std::vector<double> distances = logged("validation/lpips");
  ASSERT_EQ(distances.size(), 4U);
  const auto best = std::ranges::min_element(distances) - distances.begin() + 2;
  EXPECT_THAT(read_file("run/best/model.yaml"), HasSubstr(fmt::format(": {} steps", best)));
}

TEST_F(DatasetPrograms, WhatIsMissingComesWithItsSizeAndTheSmallAlternative) {
  EXPECT_EQ(train("stage1"), 2);
  EXPECT_THAT(said(), HasSubstr("--set data.train="));
  EXPECT_THAT(said(), HasSubstr("That downloads 18.1 GB. mini-stage1.yaml"));
  EXPECT_EQ(run("oasis-route"), 2);
  EXPECT_THAT(said(), HasSubstr("mini-stage1.yaml"));
}

TEST_F(DatasetPrograms, TheCheckAndTrainingAgreeOnSafetensorsFiles) {
  add_clip("set/a.mkv");
  for (const char* cache : {"set/cache/a.safetensors", "set/.cache/a.safetensors"}) {
    write_file(cache, read_file("start/projector.safetensors"));
  }
  EXPECT_EQ(run("oasis-data check --config compact.yaml"), 0) << said();
  EXPECT_EQ(train("compact"), 0) << said();

  ASSERT_EQ(run("oasis-data pack packed --config compact.yaml --samples 2"), 0) << said();
  const std::string check = "oasis-data check --config compact.yaml --set data.train=packed";
  EXPECT_EQ(run(check), 0) << said();
  EXPECT_THAT(said(), HasSubstr("usable: 2 packed samples"));
  write_file("set/samples-000000.safetensors", "cut");
  EXPECT_EQ(run("oasis-data check --config compact.yaml"), 3) << said();
  EXPECT_EQ(train("compact", "--out other"), 3) << said();
}

TEST_F(DatasetPrograms, SkippedHdrClipsNameTheKeyThatAdmitsThem) {
  make_clip("set/a.mkv",
            "-f lavfi -i testsrc2=s=96x72,setparams=color_trc=smpte2084 -frames:v 7 -c:v ffv1 "
            "-color_trc smpte2084");
  for (const char* command : {"oasis-train", "oasis-data check", "oasis-data pack whole --whole"}) {
    EXPECT_NE(run(fmt::format("{} --config compact.yaml", command)), 0) << command;
    EXPECT_THAT(said(), HasSubstr("1 HDR clip skipped: --set data.hdr=pass")) << command;
  }
  EXPECT_EQ(train("compact", "--set data.hdr=pass"), 0) << said();
}

}  // namespace
}  // namespace oasis::train
#endif  // OASIS_WITH_MEDIA

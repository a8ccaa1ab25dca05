// A run keeps its start model, even if the original is later replaced or deleted.
#include <gmock/gmock.h>

#include "../saved_runs_fixture.h"
#include "support/files.h"
#include "support/paths.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

using OwnStart = SavedRuns;

const std::string kStage2 = " --set stage=2 --set start=one/model --set train.parts=dit";

TEST_F(OwnStart, Stage2ResumesToTheSameBitsAfterStage1IsExtendedAndDeleted) {
  train("--out one");
  train("--out direct --set train.steps=6" + kStage2);
  train("--out run" + kStage2);
  EXPECT_TRUE(
      fs::equivalent(folder_ / "one/model/dit.safetensors", folder_ / "run/start/dit.safetensors"));
  EXPECT_FALSE(fs::exists(folder_ / "run/start/dit_ema.safetensors"));
  const std::string frames = upscaled("run/model");

  train("--out one --set train.steps=4");
  EXPECT_EQ(upscaled(kStep2), frames);
  train("--out run --set train.steps=4" + kStage2);
  fs::remove_all(folder_ / "one");
  EXPECT_EQ(upscaled(kStep2), frames);
  train("--out run --set train.steps=6" + kStage2);
  expect_same_model("run", "direct");
}

TEST_F(OwnStart, AFileThatIsRewrittenInPlaceIsCaughtAndTheAdviceCuresIt) {
  const std::string options = "--out run --set train.parts=decoder";
  train(options);
  expect(0, "cp -a start intact");
  damage("start/dit.safetensors", "head.head.bias");
  expect(0, "touch -r intact/dit.safetensors start/dit.safetensors");
  EXPECT_THAT(train(options, 2), HasSubstr("run/start/dit.safetensors has changed"));
  EXPECT_THAT(expect(2, infer("out.mkv --model " + kStep2)), HasSubstr("dit.safetensors of its"));
  expect(0, "rm -r run/start start && mv intact start");
  EXPECT_THAT(train(options + " --set train.steps=3"), HasSubstr("resuming from step 2"));
}

TEST_F(OwnStart, AnEditOfTheOriginalsSettingsGetsAWarningButACommentDoesNot) {
  const std::string warning = "other settings in model.yaml";
  train("--out run");
  const fs::path file = folder_ / "start/model.yaml";
  const std::string text = test::read_file(file);
  test::write_file(file, text + "# A comment.\n");
  EXPECT_THAT(train("--out run"), ::testing::Not(HasSubstr(warning)));
  test::write_file(file, text + "chunk: 9\n");
  EXPECT_THAT(train("--out run"), HasSubstr(warning));
  test::write_file(file, text);
  expect(0, "sed -i 's/^sigma: .*/sigma: 0.3/' start/model.yaml");
  EXPECT_THAT(train("--out run --plan --json"), ::testing::ContainsRegex("start_changed.: ?true"));
}

TEST_F(OwnStart, FittingTheOriginalsProjectorAgainLeavesTheRunAlone) {
  fs::remove_all(folder_ / "start");
  model::initialise_model_folder(folder_ / "start", testing::smallest_with_vae(), 3);
  const std::string options = "--out run --set train.parts=dit --set projector=frozen";
  train(options + " --set projector_init=ridge --set projector_init_samples=1");
  const std::string fitted = test::read_file(folder_ / "run/start/projector.safetensors");
  train(options + " --ridge 3");
  EXPECT_NE(test::read_file(folder_ / "start/projector.safetensors"), fitted);
  EXPECT_EQ(test::read_file(folder_ / "run/start/projector.safetensors"), fitted);
  train(options + " --set train.steps=3");
}

TEST_F(OwnStart, ARunWithoutCheckpointsTakesTheOriginalAsItIsNowUnlessItIsGone) {
  train("--out run");
  model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 4);
  train("--out direct");
  for (const char* removed : {"", "start"}) {
    expect(0, std::string("rm -r run/checkpoints run/model ") + removed);
    train("--out run");
    expect_same_model("run", "direct");
  }
}

TEST_F(OwnStart, AWeightFileIsKeptToo) {
  expect(0, "oasis-convert export --model oasis-student --out net.safetensors");
  const std::string options =
      "--out run --set data.train=samples --set data.width=64 --set data.height=64 --set "
      "batch.micro=1 --set start=net.safetensors";
  train(options, 0, "student.yaml");
  fs::remove(folder_ / "net.safetensors");
  EXPECT_EQ(packed(kStep2), packed("run/model"));
  EXPECT_THAT(train(options + " --set train.steps=3", 0, "student.yaml"),
              HasSubstr("resuming from step 2"));
}

TEST_F(OwnStart, SomebodyElsesFolderIsNotReplaced) {
  test::write_file(folder_ / "run/start/notes.txt", "mine");
  EXPECT_THAT(train("--out run", 2), HasSubstr("move it, or choose another output"));
  EXPECT_EQ(test::read_file(folder_ / "run/start/notes.txt"), "mine");
}

TEST_F(OwnStart, TrainingNeedsNeitherHardLinksNorChmod) {
  const std::string on_share =
      "ASAN_OPTIONS=verify_asan_link_order=0:$ASAN_OPTIONS LD_PRELOAD=" +
      test::preload_library("no_chmod") +
      " oasis-train --config config.yaml --threads 1 --out run --resume --set batch.global=1 "
      "--set start=one/model --set train.parts=dit --set head_map=start --set rho=0.5 "
      "--set train.steps=";
  train("--out one");
  expect(0, on_share + "1");
  EXPECT_EQ(fs::hard_link_count(folder_ / "run/start/dit.safetensors"), 1U);
  expect(0, "cmp one/model/dit.safetensors run/start/dit.safetensors");
  expect(0, "cmp run/routing/head_map.yaml run/head_map.yaml");
  test::write_file(folder_ / "run/model/notes/mine.txt", "mine");
  expect(0, on_share + "2");
  EXPECT_EQ(test::read_file(folder_ / "run/model/notes/mine.txt"), "mine");
}

}  // namespace
}  // namespace oasis::train

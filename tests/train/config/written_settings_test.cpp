// The programs run with the files and names that the user has written.
#ifdef OASIS_WITH_MEDIA

#include <gmock/gmock.h>

#include <filesystem>
#include <string>

#include "../forked_programs.h"
#include "../tiny_training.h"
#include "catalogue/saved_runs.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class WrittenSettings : public testing::ForkingTest {
 protected:
  void SetUp() override {
    std::filesystem::create_directory(folder_ / "clips");
    make_clip("clips/a.mkv", "-f lavfi -i testsrc2=s=96x96 -frames:v 9 -c:v ffv1");
    write_file("c.yaml",
               "output: run\nstart: start\nhead_map: all_global\nprecision: fp32\n"
               "degradation: stage1\ntrain: {parts: all, steps: 1}\nbatch: {global: 1}\n"
               "data: {train: clips, frames: 5, width: 64, height: 64, margin: 1, extra_frames: 0,"
               " threads: 1}\nloss: {latent: off, lpips: off, warp: off, flow: off}\n");
    model::initialise_model_folder(folder_ / "start", testing::smallest_model(), 0);
  }

  void succeeds(const std::string& command) const {
    EXPECT_EQ(shell_forked(command), 0) << command << '\n' << said();
  }

  /// Copies a program to where it finds this test's own configs/, and returns its command.
  std::string checkout_of(const std::string& program) const {
    succeeds("mkdir -p build/bin configs && cp -r '" + test::source_dir() +
             "/configs/degrade' configs && cp \"$(command -v " + program + ")\" build/bin");
    return test::forked(folder_ / "build/bin" / program);
  }
  void edit(const std::string& file, const std::string& expression) const {
    succeeds("sed -i '" + expression + "' configs/degrade/" + file);
  }
  void lower_jpeg_quality() const { edit("stage1.yaml", "s/30, 95/1, 2/"); }

  /// Returns a packed sample of this degradation.
  std::string sample(const std::string& program, const std::string& degradation) const {
    succeeds("rm -rf p && " + program +
             " pack p --config c.yaml --samples 1 --set degradation=" + degradation);
    return read_file("p/samples-000000.safetensors");
  }
};

TEST_F(WrittenSettings, APackWarnsOfTheSettingsThatItOverrides) {
  succeeds("oasis-data pack p/one --config c.yaml --samples 2 && mkdir other && cp '" +
           test::source_dir() + "/configs/degrade/stage1.yaml' copy.yaml");
  make_clip("other/a.mkv", "-f lavfi -i testsrc=s=96x96 -frames:v 9 -c:v ffv1");
  const std::string check = "oasis-data check --config c.yaml --set data.train=p ";
  succeeds(check + "--set degradation=copy.yaml --set data.validation=other --set train.steps=200");
  EXPECT_THAT(said(), Not(HasSubstr("warning")));

  const std::string overridden =
      check + "--set degradation=stage2 --set data.validation=clips --set train.steps=202";
  succeeds(overridden);
  for (const char* text :
       {"stage2 has no effect", "data.validation names the training clips", "seen 101 times"}) {
    EXPECT_THAT(said(), HasSubstr(text));
  }
  succeeds("oasis-data pack p/two --config c.yaml --samples 1 --set degradation=bicubic && " +
           overridden);
  EXPECT_THAT(said(), Not(HasSubstr("has no effect"))) << "a mixed pack";
  succeeds("rm p/*/samples.json && " + overridden);
  EXPECT_THAT(said(), Not(HasSubstr("has no effect"))) << "an unrecorded pack";
  EXPECT_THAT(said(), HasSubstr("named like those of data.validation"));
}

TEST_F(WrittenSettings, CopiesOfDegradationsAreFoundOrReportedAsUnused) {
  succeeds("cp -r '" + test::source_dir() +
           "/configs/degrade' . && cp degrade/stage2.yaml mine.yaml");
  EXPECT_TRUE(sample("oasis-data", "mine.yaml") == sample("oasis-data", "stage2"));
  EXPECT_THAT(said(), Not(HasSubstr("warning")));
  succeeds(
      "sed -i 's/30, 95/1, 2/' degrade/stage1.yaml && cp degrade/stage1.yaml degrade/own.yaml");
  const std::string bundled = sample("oasis-data", "stage1");
  EXPECT_THAT(said(), HasSubstr("degrade/stage1.yaml, which differs"));
  EXPECT_TRUE(sample("oasis-data", "own") != bundled);

  write_file("unusable.yaml", "degradation: {pipeline: [{op: jpeg}]}");
  EXPECT_EQ(shell_forked("oasis-data check --config c.yaml --set degradation=unusable.yaml"), 2);
}

TEST_F(WrittenSettings, RoutingTakesBundledDegradationsAndNoticesAnEditedBase) {
  const std::string route =
      "oasis-route --model start --videos clips --crop 64x64 --frames 5 --out r --degrade ";
  write_file("own.yaml", "base: first.yaml");
  write_file("first.yaml", "base: light.yaml");
  succeeds(route + "light && " + route + "own.yaml");
  write_file("first.yaml", "base: stage1.yaml");
  succeeds(route + "own.yaml");
  EXPECT_THAT(said(), Not(HasSubstr("1 from an earlier run")));
}

TEST_F(WrittenSettings, RepeatsTakeEffectOrGiveAWarning) {
  const std::string train =
      "oasis-train --config c.yaml --set train.steps=2 --set optimizer.warmup=0 ";
  succeeds(train + "--set data.repeats=2");
  EXPECT_THAT(said(), HasSubstr("data.repeats cannot help"));
  succeeds(train + "--set data.margin=1.5 --out one && " + train +
           "--set data.margin=1.5 --out two --set data.repeats=2");
  EXPECT_THAT(said(), Not(HasSubstr("cannot help")));
  EXPECT_EQ(shell("cmp one/model/decoder.safetensors two/model/decoder.safetensors"), 1);
  succeeds(
      "oasis-bench samples --config c.yaml --set data.margin=1.5 --set data.repeats=3 --blocks 2 "
      "--json");
  EXPECT_THAT(said(), HasSubstr("\"samples\": 6"));
}

TEST_F(WrittenSettings, ANameFromPackHoldsAfterAnImport) {
  succeeds(
      "oasis-convert import --model start --dit start/dit.safetensors imported && "
      "oasis-convert pack imported named --name my-name");
  EXPECT_EQ(catalogue::reported_name(folder_ / "imported"), folder_ / "imported");
  EXPECT_EQ(catalogue::reported_name(folder_ / "named"), "my-name");
}

TEST_F(WrittenSettings, TheStagesAreTheirFilesAndTheDefaultsStay) {
  const std::string program = checkout_of("oasis-data");
  write_file("own.yaml", "degradation: {}\n");
  const std::string first = sample(program, "stage1"), second = sample(program, "stage2");
  lower_jpeg_quality();
  const std::string edited = sample(program, "stage1");
  EXPECT_TRUE(edited != first);
  EXPECT_TRUE(edited == sample(program, "configs/degrade/stage1.yaml"));
  EXPECT_TRUE(sample(program, "stage2") != second);
  EXPECT_TRUE(sample(program, "own.yaml") == first);

  edit("stage1.yaml", "s/^  scale: 4/  scale: 2/");
  EXPECT_EQ(shell(program + " pack x2 --config c.yaml --samples 1"), 2);
  EXPECT_THAT(said(), HasSubstr("has scale 2, but the model is x4"));

  std::filesystem::remove_all(folder_ / "configs");
  EXPECT_TRUE(sample(program, "stage1") == first) << "the built-in copy";
  EXPECT_TRUE(sample(program, "stage2") == second) << "the built-in copy";
  EXPECT_THAT(read_file("p/samples.json"), HasSubstr(R"("degradation": "stage2")"));
}

TEST_F(WrittenSettings, PacksNoticeAnEditedStage) {
  const std::string pack = checkout_of("oasis-data") + " pack --config c.yaml ";
  succeeds(pack + "p --samples 1 && " + pack + "set --whole");
  edit("stage1.yaml", "1i # A comment is no change.");
  succeeds(pack + "p --samples 2");
  edit("stage1.yaml", "s/swscale: reference/swscale: unbiased/");
  EXPECT_EQ(shell(pack + "p --samples 3"), 2);
  EXPECT_THAT(said(), HasSubstr("degradation stage1, now stage1 (values"));
  EXPECT_NE(shell(pack + "set --whole"), 0);
  EXPECT_THAT(said(), HasSubstr("has changed"));
}

TEST_F(WrittenSettings, AResumedRunNoticesAnEditedFile) {
  const std::string train = checkout_of("oasis-train") + " --config c.yaml --threads 1 --resume ";
  const auto notices = [&](int steps, const std::string& more = "") {
    succeeds(train + "--set train.steps=" + std::to_string(steps) + more);
    return said().find("has changed since step") != std::string::npos;
  };
  EXPECT_FALSE(notices(1));
  EXPECT_FALSE(notices(2));
  lower_jpeg_quality();
  EXPECT_TRUE(notices(3));
  EXPECT_FALSE(notices(4));
  EXPECT_FALSE(notices(5, " --set degradation=realbasicvsr")) << "reported as a changed key";
  edit("stage1.yaml", "s/gray_prob: 0.4/gray_prob: 0.5/");
  EXPECT_TRUE(notices(6, " --set degradation=realbasicvsr"));
}

TEST_F(WrittenSettings, RoutingNoticesAnEditedStageAndExplainsItsPercentage) {
  const std::string route =
      checkout_of("oasis-route") + " --model start --videos clips --frames 5 --degrade stage1";
  succeeds(route + " --device cpu");
  EXPECT_THAT(said(), ::testing::ContainsRegex("window [0-9]{3,}[.][0-9]+% .above 100% because"));
  succeeds(route + " --device cpu --patterns intra");
  EXPECT_THAT(said(), Not(HasSubstr("above 100%")));
  succeeds(route + " --device cpu --patterns intra");
  EXPECT_THAT(said(), HasSubstr("1 from an earlier run"));
  lower_jpeg_quality();
  succeeds(route + " --device cpu --patterns intra");
  EXPECT_THAT(said(), HasSubstr("0 from an earlier run"));
}

TEST_F(WrittenSettings, FolderNamesAreLiteral) {
  succeeds(
      "mv clips 'clips #2' && oasis-train --config c.yaml --set 'data.train=clips #2' "
      "--out '[a] try #2'");
  EXPECT_TRUE(std::filesystem::exists(folder_ / "[a] try #2/model/model.yaml"));
  succeeds("oasis-data preview --config c.yaml --set 'data.train=clips #2' --samples 1 --out '&b'");
  EXPECT_TRUE(std::filesystem::is_directory(folder_ / "&b"));
  succeeds("cp -r '[a] try #2/model' '[c]' && oasis-convert average '[c]' '[a] try #2' --out mean");
  EXPECT_EQ(shell_forked("oasis-train --config c.yaml --set 'data.train=clips #2' --out ''"), 2);
}

TEST_F(WrittenSettings, AnOasisOfAnotherScaleIsRefusedBeforeAnyWork) {
  succeeds("sed -i 's/^scale: 4/scale: 2/' start/model.yaml && rm -f start/head_map.yaml");
  for (const char* command : {"oasis-train --config c.yaml --set head_map=start",
                              "oasis-route --model start --videos clips --frames 5 --out run"}) {
    EXPECT_EQ(shell_forked(command), 2) << said();
    EXPECT_THAT(said(), ::testing::ContainsRegex("start/model.yaml:.*only scale 4"));
    EXPECT_FALSE(std::filesystem::exists(folder_ / "run/start"));
    EXPECT_FALSE(std::filesystem::exists(folder_ / "run/head_map.yaml"));
  }
}

TEST_F(WrittenSettings, ATrainedModelIsReportedByItsPath) {
  succeeds("oasis-train --config c.yaml && cp -r run/model copy && cp -r copy named");
  succeeds("sed -i 's/^name: .*/name: mine/' named/model.yaml");
  succeeds("oasis-convert import --model start --dit run/model/dit.safetensors imported");
  make_clip("in.mkv", "-f lavfi -i testsrc2=s=32x32 -frames:v 1 -c:v ffv1");
  make_clip("in.png", "-i in.mkv");
  const auto expect_name = [&](const std::string& arguments, const std::string& name) {
    succeeds("rm -f out.*; oasis-infer --offline " + arguments + " --json report.json");
    EXPECT_THAT(said(), HasSubstr("with " + name));
    EXPECT_THAT(read_file("report.json"), HasSubstr("\"model\": \"" + name));
  };
  expect_name("in.mkv out.mkv --model run", "run/model");
  expect_name("in.png out.png --model copy", "copy");
  expect_name("in.png out.png --model run/checkpoints/step-00000001", "run/checkpoints/step-");
  expect_name("in.png out.png --model imported", "imported");
  expect_name("in.png out.png --model named", "mine");
  expect_name("in.png out.png --model start", "oasis-nano");
}

}  // namespace
}  // namespace oasis::train

#endif

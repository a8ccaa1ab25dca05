// What a user's program does with its stored work after a rebuild, and with errors of its hooks.
#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class OwnProgram : public SavedRuns {
 protected:
  void SetUp() override {
    SavedRuns::SetUp();
    testing::wake_last_layer(folder_ / "start", "decoder.safetensors",
                             testing::smallest_model().decoder->zero_layer());
    expect(0, "mkdir -p build/bin set/lq set/hq && ln -s " +
                  test::shell_word(test::source_dir() + "/models") + " " +
                  test::shell_word(test::source_dir() + "/configs") + " . && cp " +
                  test::shell_word(test::bin_dir() + "/adapter_trainer") + " build/bin/own");
    for (const std::string name : {"a.mkv", "b.mkv"}) {
      const std::string source = name == "a.mkv" ? "testsrc2" : "testsrc";
      const std::string options =
          fmt::format("-f lavfi -i {}=size=64x64 -frames:v 5 -c:v ffv1", source);
      make_clip("set/hq/" + name, options);
      make_clip("set/lq/" + name, options + " -s 16x16");
    }
    program_ = folder_ / "build/bin/own";
    own(kTrain + "--set train.steps=1");
  }

  std::string own(const std::string& arguments, int status = 0) const {
    return expect(status, test::forked(program_) + " " + arguments + " --threads 1");
  }

  /// Changes the executable's content, and with it what its adapter computes.
  void rebuild() {
    expect(0, "cd build/bin && cp own new && echo >> new && mv new own");
    program_ = folder_ / "build/bin/./own";  // Forks of the old path would run the old file.
  }

  static void expect_told_once(const std::string& output) {
    const std::size_t first = output.find(kChanged);
    EXPECT_NE(first, std::string::npos) << output;
    EXPECT_EQ(first, output.rfind(kChanged)) << output;
  }

  std::string program_;
  static constexpr const char* kChanged = "this program has changed";
  static inline const std::string kTrain =
      "--config config.yaml --resume --out run --set adapter.name=slip ";
};

TEST_F(OwnProgram, ARebuildRedoesScoresAndStatisticsOfModelsThatRunItsCode) {
  const std::string eval = "eval --dataset set --metrics psnr --model ";
  const std::string route = "route --videos set/hq --frames 5 --crop 64x64 --out heads --model run";
  own(eval + "run --output scores");
  own(eval + "start --output stock");
  own(route);
  expect(0, "touch build/bin/own");
  EXPECT_THAT(own(eval + "run --output scores"), HasSubstr("b: already upscaled"));
  EXPECT_THAT(own(route), Not(HasSubstr(kChanged)));

  const std::string scores = expect(0, "cat scores/set.csv");
  const std::string statistics = expect(0, "cat heads/scores.csv");
  rebuild();
  const std::string scored = own(eval + "run --output scores");
  expect_told_once(scored);
  EXPECT_THAT(scored, Not(HasSubstr("already")));
  EXPECT_THAT(own(eval + "start --output stock"), HasSubstr("b: already upscaled"));
  expect_told_once(own(route));
  EXPECT_NE(expect(0, "cat scores/set.csv"), scores);
  EXPECT_NE(expect(0, "cat heads/scores.csv"), statistics);
  // The stock program cannot load this model, so it succeeds only by reusing the statistics.
  expect(0, "oasis-" + route + " --threads 1");
}

TEST_F(OwnProgram, ARebuildKeepsBatchesJobsAndRuns) {
  const std::string batch = "infer set/lq large --model run --codec ffv1 --resume";
  const std::string job = "infer set/lq/a.mkv a.mkv --model run --codec ffv1 ";
  own(batch);
  own(job + "--plan 1");
  EXPECT_THAT(own(job + "--part 1"), Not(HasSubstr(kChanged)));

  rebuild();
  const auto written = std::filesystem::last_write_time(folder_ / "large/b.mkv");
  expect_told_once(own(batch));
  EXPECT_EQ(std::filesystem::last_write_time(folder_ / "large/b.mkv"), written);
  expect_told_once(own(job + "--join"));
  EXPECT_THAT(own(kTrain + "--set train.steps=2"), HasSubstr("resuming from step 1"));
}

TEST_F(OwnProgram, InferenceNamesTheAdapterAndPrintsATraceOnRequest) {
  const std::string infer = "infer set/lq/a.mkv a.y4m --overwrite --model run/model";
  expect(0, "sed -i 's/slip: \"*none\"*/slip: nan/' run/model/model.yaml");
  EXPECT_THAT(own(infer, 1), HasSubstr("first check the hooks of the adapter 'slip'"));

  std::filesystem::remove_all(folder_ / "run");
  const std::string broken = " build/bin/own " + kTrain + "--set adapter.slip=product";
  EXPECT_THAT(expect(1, "TORCH_SHOW_CPP_STACKTRACES=0" + broken), Not(HasSubstr("frame #")));
  EXPECT_THAT(expect(1, "TORCH_SHOW_CPP_STACKTRACES=1" + broken), HasSubstr("frame #"));
}

}  // namespace
}  // namespace oasis::train

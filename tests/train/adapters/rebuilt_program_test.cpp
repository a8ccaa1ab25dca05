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

  /// Changes the executable's content. A final newline also changes what its adapter computes.
  void rebuild(bool edits_adapter) {
    expect(0, fmt::format("cd build/bin && cp own new && printf '{}' >> new && mv new own",
                          edits_adapter ? "\\n" : " "));
    // Forks of the old path would run the old file.
    program_.insert(program_.rfind("own"), "./");
  }

  static void expect_told_once(const std::string& output) {
    const std::size_t first = output.find(kChanged);
    EXPECT_NE(first, std::string::npos) << output;
    EXPECT_EQ(first, output.rfind(kChanged)) << output;
  }

  std::string program_;
  static constexpr const char* kChanged = "may have changed";
  static inline const std::string kTrain =
      "--config config.yaml --resume --out run --set adapter.name=slip ";
};

TEST_F(OwnProgram, OnlyAnEditOfTheAdapterRedoesScoresAndStatistics) {
  const std::string eval = "eval --dataset set --metrics psnr --model ";
  const std::string route = "route --videos set/hq --frames 5 --crop 64x64 --out heads --model run";
  own(eval + "run --output scores");
  own(eval + "start --output stock");
  own(route);
  rebuild(/*edits_adapter=*/false);
  EXPECT_THAT(own(eval + "run --output scores"), HasSubstr("b: already upscaled"));
  EXPECT_THAT(own(route), Not(HasSubstr(kChanged)));

  const std::string scores = expect(0, "cat scores/set.csv");
  const std::string statistics = expect(0, "cat heads/scores.csv");
  rebuild(/*edits_adapter=*/true);
  EXPECT_THAT(own(eval + "run --output scores", 2), HasSubstr("after_projector differs"));
  const std::string scored = own(eval + "run --output scores --allow-edited-adapter");
  EXPECT_EQ(expect(0, "cat scores/earlier-1/set.csv"), scores);
  expect_told_once(scored);
  EXPECT_THAT(scored, Not(HasSubstr("already")));
  EXPECT_THAT(own(eval + "start --output stock"), HasSubstr("b: already upscaled"));
  const std::string routed = own(route);
  expect_told_once(routed);
  EXPECT_THAT(routed, HasSubstr("warning: the code of the adapter"));
  EXPECT_NE(expect(0, "cat scores/set.csv"), scores);
  EXPECT_NE(expect(0, "cat heads/scores.csv"), statistics);
  // The stock program cannot load this model, so it succeeds only by reusing the statistics.
  expect(0, "oasis-" + route + " --threads 1");
}

TEST_F(OwnProgram, BatchesAndJobsNeverMixTheFramesOfTwoAdapters) {
  const std::string options = " --model run --codec ffv1 --allow-edited-adapter ";
  const std::string batch = "infer set/lq large --resume" + options;
  const std::string job = "infer set/lq/a.mkv a.mkv" + options;
  own(batch);
  own(job + "--plan 1");
  rebuild(/*edits_adapter=*/false);
  EXPECT_THAT(own(batch) + own(job + "--part 1"), Not(HasSubstr("warning: th")));

  rebuild(/*edits_adapter=*/true);
  EXPECT_THAT(own(job + "--join", 2), HasSubstr("began with other code in the adapter"));
  EXPECT_THAT(own(batch, 6), HasSubstr("with other code in the model's adapter"));
  const std::string before = read_file("large/b.mkv");
  own(batch + "--overwrite");
  EXPECT_FALSE(read_file("large/b.mkv") == before);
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

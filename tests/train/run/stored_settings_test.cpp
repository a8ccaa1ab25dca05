// A run's record of its settings, as resuming and `oasis-eval --compare` use it.
#include <nlohmann/json.hpp>

#include "../evaluation/test_set.h"
#include "../saved_runs_fixture.h"
#include "eval/compare/run_differences.h"
#include "oasis/train/trainer.h"
#include "train/samples/data_identity.h"
#include "trainable/run_record.h"

namespace oasis::train {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class StoredSettings : public SavedRuns {
 protected:
  void train_scored(const std::string& options) const {
    if (!exists(folder_ / "set")) testing::make_test_set(folder_ / "set");
    train("--set evaluation.datasets=set --set evaluation.metrics=psnr --out " + options);
  }

  /// Returns the terminal's text. The table is in table.md.
  std::string compare(const std::string& methods, int status = 0) const {
    return expect(status, "oasis-eval --table table.md --compare " + methods);
  }

  void edit_json(const std::string& name, const std::function<void(nlohmann::json&)>& edit) const {
    auto json = nlohmann::json::parse(read_file(name));
    edit(json);
    write_file(name, json.dump());
  }
};

TEST_F(StoredSettings, SpellingsAndStatedDefaultsAreNoChange) {
  const std::string other =
      " --set optimizer.lr=0.0010 --set loss.dists=0 --set data.flip=True --set loss.pixel=MSE"
      " --set optimizer.beta1=9e-1 --set 'data.intervals=[1, 1]' --set data.check_content=true"
      " --set start=start/";
  const std::string own = " --set optimizer.lr=1e-3 --set loss.pixel=mse --set start=start";
  const std::string print = "oasis-train --config config.yaml --print-config";
  const std::string printed = expect(0, print + own + " --set precision=auto");
  EXPECT_THAT(printed, AllOf(HasSubstr("\noptimizer.lr=0.001\n"), HasSubstr("\nprecision=auto\n"),
                             HasSubstr("\noptimizer.beta2=0.999\n")));
  EXPECT_EQ(expect(0, print + other + " --set precision=auto"), printed);
  train("--out run" + own);
  const std::string timestep =
      fmt::format(" --set timestep={}", model::read_model_description(folder_ / "start").timestep);
  EXPECT_THAT(train("--out run" + other + timestep), Not(HasSubstr("changed")));
  // A checkpoint of release 0.15.0 has only the text.
  edit_json(kStep2 + "/state.json", [](auto& state) { state.erase("settings"); });
  EXPECT_THAT(train("--out run" + other + timestep), Not(HasSubstr("changed")));
}

TEST_F(StoredSettings, ATableMarksSeedsWhoseEmaDidNotWarmUp) {
  const std::string ema = " --set optimizer.ema=0.9";
  train_scored("new" + ema + " --set seed=1");
  train_scored("run" + ema);
  const auto is_marked = [this] {
    compare("m=new m=run");
    return read_file("table.md").find("m (runs differ in EMA warm-up") != std::string::npos;
  };
  EXPECT_FALSE(is_marked());

  // Release 0.15.0 stored no settings.
  edit_json(kStep2 + "/state.json", [](auto& state) { state.erase("settings"); });
  EXPECT_TRUE(is_marked());
}

TEST_F(StoredSettings, AResumeReportsADefaultThatHasChanged) {
  train("--out run");
  edit_json(kStep2 + "/state.json", [](auto& state) {
    state["settings"].at("optimizer.beta2") = "0.95";
    state["settings"].erase("optimizer.beta1");  // a key that a later release has added
  });
  EXPECT_THAT(train("--out run --set train.steps=3"),
              AllOf(HasSubstr("changed since step 2: optimizer.beta2: 0.95 -> 0.999\n"),
                    Not(HasSubstr("beta1")), Not(HasSubstr("schedule_steps"))));
}

TEST_F(StoredSettings, ARunWhoseStoredTextIsRefusedTodayStillResumes) {
  train("--out run");
  edit_json(kStep2 + "/state.json", [](auto& state) {
    state.erase("settings");
    state["config"] = state["config"].template get<std::string>() + "sharpen: {radius: 99}\n";
  });
  EXPECT_THAT(train("--out run --set train.steps=3"),
              AllOf(HasSubstr("sharpen.radius: 99 -> (not set)"), HasSubstr("done: 3 steps")));
}

TEST_F(StoredSettings, TheLibraryLeavesTheProgramsRecord) {
  train_scored("program");
  Trainer(folder_ / "config.yaml",
          {"output=" + (folder_ / "library").string(), "batch.global=2", "train.save_every=2",
           "train.steps=2", "optimizer.warmup=0", "evaluation.metrics=psnr",
           "evaluation.datasets=" + (folder_ / "set").string()},
          "cpu")
      .run();
  const RunRecord program = read_run_record(folder_ / "program");
  const RunRecord library = read_run_record(folder_ / "library");
  ASSERT_TRUE(program.result && library.result);
  EXPECT_EQ(library.result->step, 2);
  EXPECT_EQ(library.result->folder, program.result->folder);
  EXPECT_THAT(compare("a=program a=library", 2), HasSubstr("the same settings and the same seed"));
}

TEST_F(StoredSettings, TheTableNamesAKeyInWhichSeedsDiffer) {
  train_scored("a --set optimizer.lr=0.001");
  train_scored("b --set optimizer.lr=0.05 --set seed=1 --set data.threads=3");
  EXPECT_THAT(
      compare("x=a x=b"),
      ContainsRegex("\noptimizer.lr \\(seed 1\\) +0.05\noptimizer.lr \\(seed 5\\) +0.001\n"));
  EXPECT_THAT(read_file("table.md"), HasSubstr("x (runs differ in optimizer.lr) |"));
}

TEST_F(StoredSettings, SeedsAreToldApartByTheirClipsAndNotByThePath) {
  testing::make_test_set(folder_ / "one");
  expect(0,
         "mkdir two && ffmpeg -v error -i one/GT/a.mkv -vf negate -c:v ffv1 two/a.mkv && "
         "ffmpeg -v error -i one/GT/b.mkv -vf negate -c:v ffv1 two/b.mkv && cp -r two copy && "
         "mkdir other && cp -r two other && "
         "ffmpeg -v error -y -i two/b.mkv -vf gblur -c:v ffv1 other/two/b.mkv");
  const std::string clips = " --set data.width=64 --set data.height=64 --set data.train=";
  train_scored("a" + clips + "two");
  train_scored("b --set seed=1" + clips + "copy");
  train_scored("c --set seed=2" + clips + "other/two");
  expect(0, "rm -r two copy other");
  EXPECT_THAT(compare("x=a x=b"), Not(HasSubstr("data.train")));
  compare("x=a x=c");
  EXPECT_THAT(read_file("table.md"), HasSubstr("x (runs differ in data.train) |"));
}

TEST_F(StoredSettings, FoldersWithoutAHashAreComparedByAllTheirFiles) {
  write_file("a/train/000/0.png", "1");
  write_file("copy/000/0.png", "1");
  write_file("b/train/000/0.png", "22");
  const auto mixed = [this](const char* other) {
    std::vector<eval::Source> seeds(2);
    for (int seed = 0; const char* name : {"a/train", other}) {
      seeds[seed].settings = {{"seed", {std::to_string(seed)}},
                              {"data.train", {.value = folder_ / name, .is_movable = true}}};
      ++seed;
    }
    return eval::mixed_keys(seeds).size();
  };
  EXPECT_EQ(mixed("copy"), 0);
  EXPECT_EQ(mixed("gone/train"), 0);
  EXPECT_EQ(mixed("b/train"), 1);
}

TEST_F(StoredSettings, SamplesThatWerePackedAgainElsewhereAreTheSame) {
  testing::make_test_set(folder_ / "one");
  expect(0, "cp -r one two");
  const auto identity = [this](const std::string& name, const std::string& options) {
    expect(0, "oasis-train --config config.yaml --samples 2 --degrade-to " + name + options);
    return identify_packed_samples(folder_ / name);
  };
  const std::string first = identity("a", " --set data.train=one/GT");
  EXPECT_EQ(identity("b", " --set data.train=two/GT"), first);
  EXPECT_NE(identity("c", " --set data.train=one/GT --set degradation=stage2"), first);
}

}  // namespace
}  // namespace oasis::train

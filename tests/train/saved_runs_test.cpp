#include <gmock/gmock.h>

#include "support/files.h"
#include "support/programs.h"
#include "train_program.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

/// Runs and checkpoints as models, and what `--resume` accepts.
class SavedRuns : public TrainProgram {
 protected:
  /// Returns the command's output.
  std::string expect(int status, const std::string& command) const {
    const test::Finished finished = test::run_shell(command, folder_);
    EXPECT_EQ(finished.status, status) << command << "\n" << finished.output;
    return finished.output;
  }

  std::string train(const std::string& options, int status = 0,
                    const std::string& config = "config.yaml") const {
    return expect(status,
                  "oasis-train --threads 1 --resume --set batch.global=2 --set train.save_every=2 "
                  "--set train.steps=2 --set optimizer.warmup=0 --config " +
                      config + " " + options);
  }

  /// The description, hashes and head map of a packed copy.
  std::string packed(const std::string& model) const {
    fs::remove_all(folder_ / "packed");
    return expect(
        0, "oasis-convert pack --quiet --precision fp32 " + model + " packed && cat packed/*.yaml");
  }

  void expect_model_of_step_2(const std::string& options,
                              const std::string& config = "config.yaml") const {
    SCOPED_TRACE(options);
    fs::remove_all(folder_ / "run");
    train("--out run " + options, 0, config);
    const std::string ended = packed("run/model");
    fs::remove_all(folder_ / "run/model");
    EXPECT_EQ(packed(kStep2), ended);
  }

  static inline const std::string kStep2 = "run/checkpoints/step-00000002";
};

TEST_F(SavedRuns, ACheckpointOfALiveRunScoresAsARunThatStoppedThere) {
  fs::create_directories(folder_ / "set/hq");
  fs::create_directories(folder_ / "set/lq");
  test::make_clip("set/hq/a.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 5 -c:v ffv1", folder_);
  test::make_clip("set/lq/a.mkv", "-i set/hq/a.mkv -s 16x16 -c:v ffv1", folder_);
  const auto score = [this](const std::string& model) {
    expect(0,
           "rm -rf scores; oasis-eval --name any --dataset set --out scores --metrics psnr --csv "
           "a.csv --model " +
               model);
    return test::read_file(folder_ / "a.csv");
  };
  ASSERT_EQ(run("stopped", {"--set", "train.steps=2"}), 0);
  const pid_t live = start("run", {"--set", "train.steps=1000000", "--set", "train.save_every=2",
                                   "--set", "train.keep_last=1000000", "--device", "cpu"});
  ASSERT_TRUE(reaches("run", 4));
  const std::string stopped = score("stopped");
  EXPECT_EQ(score(kStep2), stopped);
  EXPECT_NE(score("run"), stopped);
  kill(live, SIGTERM);
  EXPECT_EQ(wait_for(live), 143) << log("run");
}

TEST_F(SavedRuns, ACheckpointIsTheModelOfItsStepInEveryKindOfRun) {
  expect_model_of_step_2("--processes 2 --set head_map=all_window");
  expect_model_of_step_2("--set lora.rank=2 --set precision=bf16 --set projector=frozen");
  expect_model_of_step_2(
      "--set train.parts=decoder --set optimizer.ema=off --set loss.adversarial=0.1 --set "
      "loss.discriminator=2");
  const std::string compact =
      "--set data.train=samples --set data.width=64 --set data.height=64 --set batch.micro=1 ";
  expect_model_of_step_2(compact + "--set network.layers=1", "student.yaml");
  expect_model_of_step_2(compact + "--set start=oasis-student", "student.yaml");
}

TEST_F(SavedRuns, ACheckpointNeedsOnlyItsStartModel) {
  expect(0,
         "sed -i 's/trained: false/trained: true/' start/model.yaml");  // so that it can be routed
  train("--out run --set head_map=start --set rho=0.5");
  const std::string ended = packed("run");
  expect(0, "rm -r samples run/head_map.yaml run/model && mkdir moved tmp && mv run start moved");
  EXPECT_EQ(packed("moved/run"), ended);
  EXPECT_THAT(expect(0, "TMPDIR=tmp oasis-convert pack moved/run again"), HasSubstr(kStep2));
  EXPECT_TRUE(fs::is_empty(folder_ / "tmp"));
  model::initialise_model_folder(folder_ / "moved/start", testing::smallest_model(), 4);
  EXPECT_THAT(expect(2, "oasis-convert pack moved/run out"), HasSubstr("has changed"));
  fs::remove_all(folder_ / "moved/start");
  EXPECT_THAT(expect(2, "oasis-convert pack moved/run out"), HasSubstr("start is missing"));
}

TEST_F(SavedRuns, ARunFolderMeansItsLatestStep) {
  train("--out run");
  EXPECT_THAT(expect(0, "oasis-convert pack run early"), HasSubstr("weights of run/model"));
  train("--out run --set train.steps=4");
  const std::string late = packed("run/model");
  expect(0, "rm -r run/model && mv early run/model");  // as if the extension had been stopped
  EXPECT_EQ(packed("run"), late);
}

TEST_F(SavedRuns, ARunOutlivesTheCheckpointThatItStartedFrom) {
  train("--out run");
  train("--out direct --set train.steps=4 --set start=run/model");
  train("--out second --set start=" + kStep2);
  fs::remove_all(folder_ / "run");
  train("--out second --set train.steps=4 --set start=" + kStep2);
  expect_same_model("second", "direct");
}

TEST_F(SavedRuns, ResumeRefusesAnotherRunBeforeItWrites) {
  train("--out run");
  model::initialise_model_folder(folder_ / "other", testing::smallest_model(), 4);
  const std::string listing = "find run -type f ! -name run.lock -printf '%p %T@\\n' | sort";
  const std::string before = expect(0, listing);
  EXPECT_THAT(train("--out run --set stage=2 --set start=other", 2),
              AllOf(HasSubstr("stage: 1 -> 2"), HasSubstr("start -> other")));
  EXPECT_THAT(train("--out run --set lora.rank=2", 2), HasSubstr("lora.rank: (not set) -> 2"));
  EXPECT_THAT(train("--out run --set head_map=all_intra", 2), HasSubstr("uses all_global"));
  expect(0, "rm -r start && mv other start");
  EXPECT_THAT(train("--out run", 2), HasSubstr("start has changed"));
  EXPECT_EQ(expect(0, listing), before);
}

TEST_F(SavedRuns, ResumeListsOtherChangesAndFollowsMovedFolders) {
  train("--out run");
  expect(0, "mv run moved && mv start renamed");
  EXPECT_THAT(train("--out moved --set start=renamed --set stage=1 --set train.steps=3 --set "
                    "optimizer.lr=1e-4 --set optimizer.ema=0.90"),
              AllOf(HasSubstr("train.steps: 2 -> 3"), HasSubstr("3.0e-3 -> 1e-4"),
                    HasSubstr("resuming from step 2"), Not(HasSubstr("-> 0.90"))));
}

TEST_F(SavedRuns, AMistypedNameGetsWhatExistsAndNoDownload) {
  train("--out runs/first");
  EXPECT_THAT(train("--set start=wan-mimi", 2, "mini-stage1.yaml"),
              AllOf(HasSubstr("did you mean 'wan-mini'"), HasSubstr("runs/first"),
                    Not(HasSubstr("download"))));
  EXPECT_THAT(expect(2, "oasis-convert pack frst out"), HasSubstr("did you mean 'runs/first'"));
  EXPECT_THAT(expect(2, "oasis-route"), AllOf(HasSubstr("runs/first"), Not(HasSubstr("nano"))));
}

TEST_F(SavedRuns, Stage2WarnsOfARandomProjectorAndFindsTheBundledSamples) {
  const std::string options =
      "--set start=wan_mini --set head_map=all_global --set data.width=64 --set data.height=64 "
      "--set data.frames=5";
  EXPECT_THAT(train(options, 0, "mini-stage2.yaml"), HasSubstr("is still random"));
  EXPECT_THAT(
      train(options + " --out fitted --set projector_init=ridge --set projector_init_samples=2", 0,
            "mini-stage2.yaml"),
      Not(HasSubstr("is still random")));
}

TEST_F(SavedRuns, XdgFoldersNeedNoHome) {
  EXPECT_THAT(
      expect(
          0,
          "env -u HOME -u OASIS_MODELS_DIR XDG_CACHE_HOME=a XDG_CONFIG_HOME=b oasis-models list"),
      HasSubstr("wan-mini"));
}

}  // namespace

}  // namespace oasis::train

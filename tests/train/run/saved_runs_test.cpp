#include <gmock/gmock.h>

#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(SavedRuns, ACheckpointScoresAsARunThatStoppedThere) {
  make_clip("set/hq/a.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 5 -c:v ffv1");
  make_clip("set/lq/a.mkv", "-i set/hq/a.mkv -s 16x16 -c:v ffv1");
  const auto score = [this](const std::string& model) {
    expect(0,
           "rm -rf scores; oasis-eval --name any --dataset set --out scores --metrics psnr --csv "
           "a.csv --model " +
               model);
    return test::read_file(folder_ / "a.csv");
  };
  train("--out stopped");
  train("--out run --set train.steps=4");
  const std::string stopped = score("stopped");
  EXPECT_EQ(score(kStep2), stopped);
  EXPECT_NE(score("run"), stopped);
}

/// Whether the process has a file of this name open.
bool has_open(pid_t process, const std::string& name) {
  std::error_code closed;
  const fs::directory_iterator files("/proc/" + std::to_string(process) + "/fd");
  return std::any_of(fs::begin(files), fs::end(files), [&](const auto& file) {
    return fs::read_symlink(file, closed).filename() == name;
  });
}

TEST_F(SavedRuns, ALiveRunMayDeleteTheCheckpointThatIsBeingRead) {
  train("--out run --set train.steps=4");
  const std::string early = packed(kStep2), late = packed(kStep4);
  expect(0, "rm -r run/model && mv run/checkpoints saved && mkdir run/checkpoints");
  // The reader is paused at `moment` while checkpoint 4 replaces checkpoint 2, as in a live run.
  const auto pack_while_saving = [&](const std::function<bool(pid_t)>& moment) {
    expect(0, "rm -rf out run/checkpoints/* && cp -r saved/step-00000002 run/checkpoints");
    const pid_t reader =
        test::start_stepping("exec oasis-convert pack --precision fp32 run out 2>said", folder_);
    EXPECT_TRUE(test::step_until(reader, [&] { return moment(reader); }));
    expect(0, "cp -r saved/step-00000004 run/checkpoints && rm -r " + kStep2);
    EXPECT_TRUE(test::step_until_exists(reader, folder_ / "out"));
    test::exit_status_after(SIGKILL, reader);
    EXPECT_THAT(test::read_file(folder_ / "said"), Not(HasSubstr("damaged")));
    return expect(0, "cat out/*.yaml");
  };
  EXPECT_EQ(pack_while_saving([](pid_t reader) { return has_open(reader, "state.json"); }), late);
  EXPECT_EQ(pack_while_saving([&](pid_t) { return fs::exists(folder_ / "out.part"); }), early);
}

TEST_F(SavedRuns, ACheckpointIsTheModelOfItsStepInEveryKindOfRun) {
  world_ = 2;
  expect_model_of_step_2("--set head_map=all_window");
  world_ = 1;
  expect_model_of_step_2("--set lora.rank=2 --set precision=bf16 --set projector=frozen");
  expect_model_of_step_2(
      "--set train.parts=decoder --set optimizer.ema=off --set loss.adversarial=0.1 --set "
      "loss.discriminator=2");
  const std::string compact =
      "--set data.train=samples --set data.width=64 --set data.height=64 --set batch.micro=1 ";
  expect_model_of_step_2(compact + "--set network.layers=1", "student.yaml");
  expect_model_of_step_2(compact + "--set start=oasis-student", "student.yaml");
}

TEST_F(SavedRuns, ACheckpointNeedsOnlyItsRun) {
  expect(0,
         // Routing refuses an untrained model.
         "sed -i 's/trained: false/trained: true/' start/model.yaml");
  train("--out run --set head_map=start --set rho=0.5");
  const std::string ended = packed("run");
  expect(0, "rm -r samples start run/head_map.yaml run/model && mv run moved");
  EXPECT_EQ(packed("moved"), ended);
  model::initialise_model_folder(folder_ / "moved/start", testing::smallest_model(), 4);
  EXPECT_THAT(expect(2, "oasis-convert pack moved out"), HasSubstr("has changed"));
  fs::remove_all(folder_ / "moved/start");
  EXPECT_THAT(expect(2, "oasis-convert pack moved out"), HasSubstr("start is missing"));
}

TEST_F(SavedRuns, ARunFolderMeansItsLatestStep) {
  train("--out run");
  EXPECT_THAT(expect(0, "oasis-convert pack run early"), HasSubstr("weights of run/model"));
  train("--out run --set train.steps=4");
  const std::string late = packed("run/model");
  // Restore the earlier model, as if the extended run had been stopped before it wrote its own.
  expect(0, "rm -r run/model && mv early run/model");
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
  EXPECT_EQ(expect(0, listing), before);
}

TEST_F(SavedRuns, ResumeListsOtherChangesAndFollowsMovedFolders) {
  train("--out run");
  expect(0, "mv run moved && mv start renamed");
  EXPECT_THAT(train("--out moved --set start=renamed --set stage=1 --set train.steps=3 --set "
                    "optimizer.lr=1e-4 --set optimizer.ema=0.90"),
              AllOf(HasSubstr("train.steps: 2 -> 3"), HasSubstr("0.003 -> 0.0001"),
                    HasSubstr("resuming from step 2"), Not(HasSubstr("2: optimizer.ema"))));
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
      "--set data.frames=1 --set loss.warp=off";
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

TEST_F(SavedRuns, AModelFolderThatItsRunHasOutgrownGivesOneWarning) {
  train("--out run");
  expect(0, "cp -r run/model step2");
  train("--out run --set train.steps=4");
  const std::string warning = "has since saved checkpoints/step-00000004";
  EXPECT_EQ(expect(0, infer("new.mkv --model run/model")).find(warning), std::string::npos);
  expect(0, "rm -r run/model && mv step2 run/model && ln -s run/model link");
  for (const std::string& said :
       {train("--out two --set stage=2 --set train.steps=1 --set start=run/model"),
        expect(0, infer("old.mkv --model run/model/")),
        expect(0, "oasis-convert pack link packed")}) {
    EXPECT_THAT(said, HasSubstr(warning));
    EXPECT_EQ(said.find(warning), said.rfind(warning)) << said;
  }
}

TEST_F(SavedRuns, TheUsersCatalogueTakesRunsCheckpointsAndTheHomeFolder) {
  train("--out run --set train.steps=4");
  const std::string home = "HOME=$PWD XDG_CONFIG_HOME=$PWD/config ";
  const auto name_mine = [&](const std::string& folder) {
    test::write_file(
        folder_ / "config/oasis/catalogue.yaml",
        "models: {mine: {summary: s, author: a, licence: l, folder: '" + folder + "'}}");
  };
  const std::string step4 = upscaled("run/model");
  name_mine("~/run/model");
  EXPECT_EQ(upscaled("mine", home), step4);
  name_mine("~/" + kStep2);
  EXPECT_EQ(upscaled("mine", home), upscaled(kStep2));
  fs::remove_all(folder_ / "run/model");
  name_mine("../../run");
  EXPECT_EQ(upscaled("mine", home), step4);
  expect(0, home +
                "oasis-train --config config.yaml --threads 1 --out two --set start=mine "
                "--set train.steps=1");
  EXPECT_EQ(expect(0, home + "oasis-models list").find("missing"), std::string::npos);
  expect(0, home + "oasis-models get mine --offline");
  expect(0, "oasis-convert export --model oasis-student --out net.safetensors");
  name_mine("~/net.safetensors");
  EXPECT_EQ(upscaled("mine", home), upscaled("net.safetensors"));
}

TEST_F(SavedRuns, ResumingANamedCheckpointIsRefusedWithTheWayBack) {
  EXPECT_THAT(expect(2, "oasis-train --config config.yaml --resume " + kStep2),
              HasSubstr("move the later ones out of checkpoints/"));
}

}  // namespace

}  // namespace oasis::train

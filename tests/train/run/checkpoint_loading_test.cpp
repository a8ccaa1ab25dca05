// Checkpoints are loaded directly, by every command that takes a model.
#include <gmock/gmock.h>

#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

using CheckpointLoading = SavedRuns;

TEST_F(CheckpointLoading, ReadsOnlyTheWeightsInUseAndWritesNothing) {
  train("--out run");
  const std::string frames = upscaled("run/model");
  fs::remove_all(folder_ / "run/model");
  const auto shard = checkpoint::read_safetensors(folder_ / (kStep2 + kShard));
  for (const auto& entry : shard.entries()) {
    if (entry.name != "ema") damage(kStep2 + kShard, entry.name);
  }
  damage("run/start/dit.safetensors", "head.head.bias");
  const std::string listing = "find run -printf '%p %T@\\n' | sort";
  const std::string before = expect(0, listing);
  EXPECT_EQ(upscaled("run", "TMPDIR=in.mkv/none "), frames);
  EXPECT_EQ(expect(0, listing), before);
}

TEST_F(CheckpointLoading, ARunWithADamagedCheckpointGivesTheOneBefore) {
  train("--out run --set train.steps=4");
  fs::remove_all(folder_ / "run/model");
  const std::string earlier = packed(kStep2);
  const auto expect_earlier = [&] {
    EXPECT_THAT(packed("run"), AllOf(HasSubstr("step 4 is damaged"), HasSubstr(earlier)));
    expect(3, "oasis-convert pack " + kStep4 + " out");
  };
  damage(kStep4 + kShard, "ema");
  expect_earlier();
  fs::resize_file(folder_ / (kStep4 + kShard), 0);
  expect_earlier();
  fs::resize_file(folder_ / kStep4 / "state.json", 10);
  expect_earlier();
  fs::remove(folder_ / (kStep2 + kShard));
  EXPECT_THAT(expect(3, "oasis-convert pack run out"), HasSubstr("step-00000004"));
}

TEST_F(CheckpointLoading, EveryConversionGivesWhatItGivesForTheFinishedModel) {
  fs::remove_all(folder_ / "start");
  model::ModelDescription about = testing::smallest_with_vae();
  about.precision = "bf16";
  model::initialise_model_folder(folder_ / "start", about, 3);
  world_ = 2;
  train("--out run --set train.parts=dit --set lora.rank=2 --set head_map=all_intra");
  make_clip("clip.mkv", "-f lavfi -i testsrc2=size=64x64 -frames:v 5 -c:v ffv1");
  for (const std::string& model : {kStep2, std::string("run/model")}) {
    expect(0, "set -e; export TMPDIR=clip.mkv/none; m=" + model + R"(; o=out-$(basename $m)
      oasis-convert export --model $m --out $o/ema
      oasis-convert export --model $m --weights raw --out $o/raw
      oasis-convert import --model $m --dit $o/raw $o/import
      oasis-convert merge --model $m --lora run/model/dit_lora.safetensors --strength -1 $o/merge
      oasis-convert student --model $m --widths 8,8,8,8 $o/student
      oasis-convert average $m $m --out $o/average
      oasis-route --model $m --videos clip.mkv --frames 5 --out routed
      mv routed/head_map.yaml $o; rm -r routed)");
  }
  expect(0, "diff -r out-model out-step-00000002");
  EXPECT_EQ(upscaled(kStep2), upscaled("run/model"));
}

TEST_F(CheckpointLoading, ADryRunFromACheckpointWritesNoModel) {
  train("--out run");
  expect(0,
         "TMPDIR=config.yaml/none oasis-train --config config.yaml --threads 1 --out dry "
         "--dry-run --set batch.global=1 --set start=" +
             kStep2);
  EXPECT_FALSE(fs::exists(folder_ / "dry/start"));
}

class ResumedVideo : public SavedRuns {
 protected:
  /// Starts a job, and kills it as soon as it has a journal.
  void begin(const std::string& output, const std::string& model) const {
    const pid_t job = test::start_stepping("exec " + job_of(output, model) + " --quiet", folder_);
    EXPECT_TRUE(test::step_until_exists(job, folder_ / (output + ".part.d/journal.json")));
    test::exit_status_after(SIGKILL, job);
  }

  std::string job_of(const std::string& output, const std::string& model) const {
    return infer(output + " --codec ffv1 --resume --model " + model);
  }

  std::string frames_of(const std::string& video) const {
    return expect(0, "ffmpeg -v error -i " + video + " -f md5 -");
  }
};

TEST_F(ResumedVideo, ContinuesWithTheStepThatItBeganWith) {
  train("--out run");
  expect(0, job_of("whole.mkv", "run"));
  begin("of_run.mkv", "run");
  begin("of_model.mkv", "run/model");
  fs::remove_all(folder_ / "run/model");
  begin("of_checkpoint.mkv", "run");
  train("--out run --set train.steps=4");
  for (const auto& [output, model] : {std::pair{"of_run.mkv", "run"},
                                      {"of_model.mkv", "run/model"},
                                      {"of_checkpoint.mkv", "run"}}) {
    EXPECT_THAT(expect(0, job_of(output, model)), HasSubstr("weights of " + kStep2));
    EXPECT_EQ(frames_of(output), frames_of("whole.mkv")) << output;
  }
}

TEST_F(ResumedVideo, ABatchKeepsItsStepToo) {
  train("--out run");
  expect(0,
         job_of("whole.mkv", "run") + " && mkdir in && cp in.mkv in/a.mkv && cp in.mkv in/b.mkv");
  const std::string batch =
      "oasis-infer --threads 1 --device cpu --precision fp32 in out/ --codec ffv1 --resume --quiet "
      "--model run";
  const pid_t job = test::start_stepping("exec " + batch, folder_);
  EXPECT_TRUE(test::step_until_exists(job, folder_ / "out/b.mkv.part.d/journal.json"));
  test::exit_status_after(SIGKILL, job);
  train("--out run --set train.steps=4");
  expect(0, batch);
  EXPECT_EQ(frames_of("out/b.mkv"), frames_of("whole.mkv"));
}

TEST_F(ResumedVideo, NamesTheStepThatIsGoneAndRefusesAnotherOne) {
  train("--out run");
  begin("out.mkv", "run");
  train("--out run --set train.steps=4");
  EXPECT_THAT(expect(2, job_of("out.mkv", kStep4)), HasSubstr("another model"));
  fs::remove_all(folder_ / kStep2);
  EXPECT_THAT(expect(2, job_of("out.mkv", "run")),
              AllOf(HasSubstr("began with step 2 of run"), HasSubstr("delete the folder"),
                    Not(HasSubstr("sha256"))));
  EXPECT_TRUE(fs::exists(folder_ / "out.mkv.part.d/journal.json"));
}

}  // namespace
}  // namespace oasis::train

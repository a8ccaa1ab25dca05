// Runs with an adapter in several processes, and the stock programs on their results.
#include "../saved_runs_fixture.h"
#include "catalogue/saved_runs.h"
#include "model/model_files.h"

namespace oasis::train {
namespace {

using AdapterProgram = SavedRuns;

TEST_F(AdapterProgram, AKilledRunOnTwoRanksResumesExactlyAndItsCheckpointIsItsModel) {
  world_ = 2;
  const std::string command = test::forked(
      "adapter_trainer --config config.yaml --threads 1 --resume "
      "--set adapter.name=probe --set 'adapter.gains=[1, 1, 1]' --set lora.rank=2 "
      "--set loss.adversarial=0.1 --set loss.discriminator=4 --set optimizer.critic_updates=2 "
      "--set precision=bf16 --set train.steps=4 --set train.save_every=2 --out ");
  expect(0, as_ranks(command + "whole"));
  EXPECT_NE(shell(as_ranks("KILL_AT_STEP=3 " + command + "run")), 0);
  ASSERT_EQ(newest("run"), 2);
  expect(0, command + "run --processes 2");
  world_ = 1;
  expect_same_model("whole", "run");

  const model::ModelFolder result(folder_ / "run/model");
  EXPECT_EQ(read_weights(result, "adapter.safetensors").at("passes").item<std::int64_t>(), 4);
  ASSERT_TRUE(result.card.files.contains("adapter_ema.safetensors"));
  const model::ModelFolder checkpoint = catalogue::folder_at(folder_ / kStep4);
  for (const auto& [name, hash] : result.card.files) {
    EXPECT_EQ(hash_of_file(checkpoint, name), hash) << name;
  }
  EXPECT_EQ(packed(kStep4), packed("run/model"));

  // The summary of the EMA comes from the shards of both ranks, and this program reproduces it.
  EXPECT_TRUE(read_metadata(result, "adapter_ema.safetensors").contains("adapter_summary"));
  make_clip("small.mkv", "-f lavfi -i testsrc=size=16x16 -frames:v 1 -c:v ffv1");
  expect(0, test::forked("adapter_trainer infer small.mkv own.y4m --model run/model --threads 1"));

  const auto names_it = ::testing::HasSubstr("the adapter 'probe' is not registered");
  EXPECT_THAT(expect(2, infer("out.y4m --model packed")), names_it);
  EXPECT_THAT(expect(2, infer("out.y4m --model " + kStep2)), names_it);
  EXPECT_THAT(train("--out next --set start=packed", 2), names_it);

  damage(kStep2 + "/optimizer-0-of-2.safetensors", "buffer.mean");
  EXPECT_THAT(expect(3, "oasis-convert pack " + kStep2 + " damaged"),
              ::testing::HasSubstr("'buffer.mean' does not match its checksum"));
}

}  // namespace
}  // namespace oasis::train

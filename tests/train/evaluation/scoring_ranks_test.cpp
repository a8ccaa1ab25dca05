// Several ranks share the clips of an evaluation. Of the test set's two clips, rank 1 gets "b".
#include "train/evaluation/scoring_ranks.h"

#include "../saved_runs_fixture.h"
#include "test_set.h"

namespace oasis::train {
namespace {

class ScoringRanks : public SavedRuns {
 protected:
  ScoringRanks() {
    testing::make_test_set(folder_ / "set");
    world_ = 2;
  }

  /// Scores the finished run of `command` again with one rank, and expects the same files.
  void expect_scores_of_one_rank(const std::string& command) {
    expect(0, as_ranks(command));
    world_ = 1;
    expect(0, "mv run/evaluation shared && sed -i 's/\"test_sets\"/\"dropped\"/' " + kStep2 +
                  "/state.json && " + command);
    EXPECT_THAT(said(), ::testing::HasSubstr("step 2: set: psnr_rgb"));
    expect(0, R"(diff -r -x '*.mkv' -I '"seconds":' shared run/evaluation)");
  }

  static inline const std::string kOptions =
      " --config config.yaml --threads 1 --resume --out run --set train.steps=2 "
      "--set train.validate_every=1 --set evaluation.datasets=set ";
  static inline const std::string kTrain = "oasis-train" + kOptions;
};

TEST_F(ScoringRanks, GiveTheScoresOfOneRankWithTheBuffersOfRank0) {
  testing::wake_last_layer(folder_ / "start", "decoder.safetensors",
                           testing::smallest_model().decoder->zero_layer());
  expect_scores_of_one_rank("SPOIL_BUFFERS=1 " + test::forked("adapter_trainer") + kOptions +
                            "--set adapter.name=probe --set 'adapter.gains=[1, 0, 1]'");
}

TEST_F(ScoringRanks, AllHaveTheWeightsOfAPerFrameNetwork) {
  expect(0,
         "sed -i '/^start\\|^head_map/d; s/parts: all, //; s/latent: off, //' config.yaml && "
         "echo 'network: {channels: 4, layers: 1}' >> config.yaml");
  expect_scores_of_one_rank(kTrain);
}

TEST_F(ScoringRanks, AFailureOnEitherCostsOnlyTheScore) {
  expect(0, as_ranks(kTrain + "--set train.steps=1"));
  for (const auto& [rank, clip] : {std::pair{0, "a"}, {1, "b"}}) {
    expect(0, fmt::format("cd run/evaluation/set && rm -r * && mkdir -p {}.mkv/full", clip));
    EXPECT_THAT(expect(0, as_ranks(kTrain + fmt::format("--set train.steps={}", rank + 2))),
                ::testing::ContainsRegex(
                    fmt::format("set gets no score: rank {}: [^\n]*{}.mkv", rank, clip)));
  }
  EXPECT_THAT(testing::scored_steps(folder_ / "run", "set/psnr_rgb"), ::testing::ElementsAre(0, 1));
  EXPECT_EQ(newest("run"), 3);
}

TEST_F(ScoringRanks, ASignalToRank1StopsBothAndTheEvaluationIsMadeUp) {
  const auto interrupted = [this] {
    const auto hooks = test::FileHooks::interrupt_after(folder_ / "run/evaluation/set/b.mkv");
    return expect(130, kTrain + "--processes 2");
  };
  interrupted();
  EXPECT_EQ(newest("run"), 0) << "nothing is saved while the start model is scored";
  expect(0, as_ranks(kTrain + "--set train.steps=1 --set evaluation=off"));
  remove_all(folder_ / "run/evaluation");
  const std::string log = interrupted();
  EXPECT_THAT(log, ::testing::HasSubstr("stopped at step 1"));
  EXPECT_THAT(log, ::testing::Not(::testing::HasSubstr("step 1: set")));
  expect(0, as_ranks(kTrain));
  EXPECT_THAT(testing::scored_steps(folder_ / "run", "set/psnr_rgb"), ::testing::ElementsAre(1, 2));
}

TEST_F(ScoringRanks, OneThatSeesOtherClipsLeavesThemToRank0) {
  expect(0, "mkdir other && cp -r set other && cd other/set && cp GT/a.mkv GT/b.mkv");
  const int port = free_port();
  const std::string log = expect(
      0, with_variables(torchrun(1, 2, port), kTrain + "--set evaluation.datasets=other/set") +
             " & " + with_variables(torchrun(0, 2, port), kTrain) + " && wait $!");
  EXPECT_THAT(log, ::testing::HasSubstr("rank 1 leaves the test sets to the other ranks"));
  EXPECT_THAT(log, ::testing::HasSubstr("evaluating on 1 of 2 ranks"));
  EXPECT_THAT(testing::scored_steps(folder_ / "run", "set/psnr_rgb"),
              ::testing::ElementsAre(0, 1, 2));
}

TEST(RoomToScore, CountsTheRanksOfAMachineAgainstItsRam) {
  constexpr std::int64_t gb = 1'000'000'000;
  const infer::MemoryNeed need{.device = 10 * gb, .host = 3 * gb, .pinned = gb};
  using Kind = infer::MemoryBudget::Kind;
  infer::MemoryBudget gpu{.kind = Kind::gpu, .device = 12 * gb, .host = 13 * gb, .weights = 2 * gb};
  EXPECT_TRUE(has_room_to_score(need, gpu, /*others=*/2, 12 * gb));
  EXPECT_FALSE(has_room_to_score(need, gpu, /*others=*/3, 12 * gb));
  gpu.device = 10 * gb;
  EXPECT_FALSE(has_room_to_score(need, gpu, /*others=*/0, 12 * gb));
  EXPECT_TRUE(has_room_to_score(need, gpu, /*others=*/0, 10 * gb)) << "rank 0 has no more";

  // On the CPU, the weights and the activations of all ranks are in the same RAM.
  const infer::MemoryBudget cpu{.kind = Kind::cpu, .device = 55 * gb, .weights = 2 * gb};
  EXPECT_TRUE(has_room_to_score(need, cpu, /*others=*/1, cpu.device));
  EXPECT_FALSE(has_room_to_score(need, cpu, /*others=*/2, cpu.device));
}

}  // namespace
}  // namespace oasis::train

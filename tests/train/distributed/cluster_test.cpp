// oasis-train under imitations of torchrun and Slurm.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <torch/csrc/distributed/c10d/TCPStore.hpp>

#include "../train_program.h"

namespace oasis::train {
namespace {

class Cluster : public TrainProgram {
 protected:
  /// The variables of one of two ranks, whose torchrun agent has restarted its workers `restarts`
  /// times.
  static Variables worker(int rank, int port, int restarts) {
    Variables variables = torchrun(rank, 2, port);
    variables["TORCHELASTIC_USE_AGENT_STORE"] = "True";
    variables["TORCHELASTIC_RESTART_COUNT"] = std::to_string(restarts);
    return variables;
  }
};

// Each agent counts only its own failures, and all attempts share one store.
TEST_F(Cluster, RanksMeetAgainWhateverTheirRestartCounts) {
  c10d::TCPStoreOptions options;
  options.port = static_cast<std::uint16_t>(free_port());
  options.isServer = true;
  options.waitWorkers = false;
  options.useLibUV = false;
  const auto agent = c10::make_intrusive<c10d::TCPStore>("127.0.0.1", options);

  // An attempt that ends while one rank is still waiting for the other.
  const std::int64_t keys = agent->getNumKeys();
  const pid_t alone = start("run", {}, worker(1, options.port, 0));
  ASSERT_TRUE(test::eventually([&] { return agent->getNumKeys() >= keys + 2; }));
  kill(alone, SIGKILL);
  ASSERT_EQ(wait_for(alone), -SIGKILL);

  for (const int steps : {1, 2}) {
    const Arguments more = {"--resume", "auto", "--set", fmt::format("train.steps={}", steps)};
    const pid_t first = start_forked("run", more, worker(0, options.port, 0));
    const pid_t second = start_forked("run", more, worker(1, options.port, 1));
    ASSERT_EQ(wait_for(first), 0) << log("run", {{"RANK", "0"}});
    ASSERT_EQ(wait_for(second), 0) << log("run", {{"RANK", "1"}});
    EXPECT_EQ(newest("run"), steps);
  }
}

TEST_F(Cluster, GlooTakesAListOfInterfaces) {
  const int port = free_port();
  std::vector<pid_t> ranks;
  for (const int rank : {0, 1}) {
    Variables variables = torchrun(rank, 2, port);
    // This is a loopback address, but the trainer does not treat it as a single-machine run.
    variables["MASTER_ADDR"] = "127.0.0.2";
    variables["GLOO_SOCKET_IFNAME"] = "lo,lo";
    ranks.push_back(start_forked("run", {"--set", "train.steps=1"}, variables));
  }
  for (const pid_t rank : ranks) EXPECT_EQ(wait_for(rank), 0) << log("run", {{"RANK", "0"}});
}

// torchrun and Slurm follow SIGTERM with SIGKILL, whether or not the save has ended.
TEST_F(Cluster, AKillDuringTheSaveLeavesThePreviousCheckpoint) {
  const pid_t process =
      start_stepping("run", {"--set", "train.keep_last=1", "--set", "train.save_every=1"});
  ASSERT_TRUE(
      test::step_until_exists(process, folder_ / "run/checkpoints/step-00000002.part/state.json"))
      << log("run");
  kill(process, SIGKILL);
  ASSERT_EQ(wait_for(process), -SIGKILL);
  const std::int64_t saved = newest("run");
  ASSERT_EQ(saved, 1);
  EXPECT_EQ(CheckpointFolder(folder_ / "run").load(saved).step, saved);
}

TEST_F(Cluster, ASlurmBatchShellStartsItsOwnRanks) {
  const Variables batch_shell = {
      {"SLURM_JOB_ID", "7"}, {"SLURM_PROCID", "0"}, {"SLURM_LOCALID", "0"}, {"SLURM_NTASKS", "2"}};
  ASSERT_EQ(wait_for(start("run", {"--processes", "2", "--set", "train.steps=1"}, batch_shell)), 0)
      << log("run");
  EXPECT_EQ(CheckpointFolder(folder_ / "run").load(1).shards.size(), 2U);
}

}  // namespace
}  // namespace oasis::train

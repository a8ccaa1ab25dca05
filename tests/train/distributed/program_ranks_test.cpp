#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "../train_program.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Longer than a test waits: the ranks must notice by other means.
constexpr const char* kNoRankTimeout = "train.rank_timeout_seconds=3600";

class Ranks : public TrainProgram {
 protected:
  int global_batch() const override { return 6; }  // for one, two or three ranks

  static Arguments endless(const Arguments& more = {}) {
    Arguments arguments = {"--set", "train.steps=100000"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return arguments;
  }

  /// Three processes as torchrun would start them. Only the rank `victim` can get signals.
  std::vector<pid_t> start_three(const Arguments& arguments, const Arguments& of_rank_1 = {},
                                 int victim = -1) {
    const int port = free_port();
    std::vector<pid_t> processes;
    for (int rank = 0; rank < 3; ++rank) {
      Arguments all = arguments;
      if (rank == 1) all.insert(all.end(), of_rank_1.begin(), of_rank_1.end());
      const Variables variables = torchrun(rank, 3, port);
      processes.push_back(rank == victim ? start("run", all, variables)
                                         : start_forked("run", all, variables));
    }
    return processes;
  }

  std::string log_of(int rank) const { return log("run", {{"RANK", std::to_string(rank)}}); }

  /// The processes that a launcher has started.
  static std::vector<pid_t> children_of(pid_t process) {
    const std::string name = std::to_string(process);
    std::ifstream stream("/proc/" + name + "/task/" + name + "/children");
    return {std::istream_iterator<pid_t>(stream), {}};
  }

  static bool runs(pid_t process) {
    std::ifstream stream("/proc/" + std::to_string(process) + "/stat");
    std::string line;
    return std::getline(stream, line) && line.find(") Z ") == std::string::npos;
  }
};

TEST_F(Ranks, GiveTheNumbersOfOneProcessAlsoIfTheirNumberChanges) {
  limit_rounding();
  ASSERT_EQ(run("one", {}), 0) << log("one");
  ASSERT_EQ(run("two", {"--processes", "2"}), 0) << log("two");
  world_ = 3;
  ASSERT_EQ(run("three", {}), 0) << log("three");
  for (const char* output : {"two", "three"}) {
    EXPECT_LT(distance("one", output), 1e-6) << output;
    EXPECT_EQ(checkpoints(output), std::vector<std::int64_t>{5});
  }

  for (const auto& [world, steps] : {std::pair{3, "2"}, {1, "3"}, {2, "5"}}) {
    world_ = world;
    ASSERT_EQ(run("mixed", {"--resume", "auto", "--set", fmt::format("train.steps={}", steps)}), 0)
        << log("mixed");
  }
  EXPECT_EQ(checkpoints("mixed"), (std::vector<std::int64_t>{2, 3, 5}));
  EXPECT_LT(distance("one", "mixed"), 1e-6);
}

TEST_F(Ranks, AKilledOneEndsTheOthersWithItsName) {
  for (const int victim : {1, 0}) {
    const auto processes = start_three(
        endless({"--set", "train.save_every=1", "--set", "train.rank_timeout_seconds=20"}), {},
        victim);
    ASSERT_TRUE(reaches("run", 2)) << log_of(0);
    kill(processes[static_cast<std::size_t>(victim)], SIGKILL);
    ASSERT_EQ(wait_for(processes[static_cast<std::size_t>(victim)]), -SIGKILL);
    for (int rank = 0; rank < 3; ++rank) {
      if (rank == victim) continue;
      EXPECT_EQ(wait_for(processes[static_cast<std::size_t>(rank)]), 1) << "rank " << rank;
      EXPECT_NE(log_of(rank).find("rank " + std::to_string(victim)), std::string::npos)
          << log_of(rank);
    }
    fs::remove_all(folder_ / "run");
  }
}

TEST_F(Ranks, AFailedOneEndsTheOthersWithItsMessage) {
  // Only rank 1 cannot share its batch out among three.
  const auto processes = start_three(endless({"--set", kNoRankTimeout}),
                                     {"--set", "batch.global=12", "--set", "batch.micro=12"});
  for (int rank = 0; rank < 3; ++rank) {
    EXPECT_EQ(wait_for(processes[static_cast<std::size_t>(rank)]), 2) << log_of(rank);
    EXPECT_NE(log_of(rank).find(rank == 1 ? "rank 1: batch.global" : "rank 1 has failed"),
              std::string::npos)
        << log_of(rank);
  }
}

TEST_F(Ranks, NoneLeavesBeforeRank0HasFinished) {
  // Rank 0 writes this report last, after all collective work.
  const auto processes =
      start_three({"--set", "train.steps=1", "--json", (folder_ / "absent/report.json").string()});
  for (const pid_t process : processes) EXPECT_EQ(wait_for(process), 1) << log_of(0);
}

TEST_F(Ranks, TheLauncherNamesAKilledOne) {
  const pid_t launcher = start(
      "run", endless({"--processes", "2", "--set", "train.save_every=1", "--set", kNoRankTimeout}));
  ASSERT_TRUE(reaches("run", 2)) << log("run");
  const auto children = children_of(launcher);
  ASSERT_EQ(children.size(), 2U);
  kill(children[1], SIGKILL);
  EXPECT_EQ(wait_for(launcher), 1);
  EXPECT_NE(log("run").find("rank 1 (process " + std::to_string(children[1]) +
                            ") was killed by signal 9"),
            std::string::npos)
      << log("run");
  for (const pid_t child : children) EXPECT_FALSE(runs(child));
}

TEST_F(Ranks, KillingThemAllLeavesWholeCheckpoints) {
  std::int64_t last = 0;
  for (int round = 0; round < 2; ++round) {
    const pid_t launcher = start("run", endless({"--processes", "2", "--resume", "auto", "--set",
                                                 "train.save_every=1", "--set", kNoRankTimeout}));
    ASSERT_TRUE(reaches("run", last + 1)) << log("run");
    const auto children = children_of(launcher);
    if (round == 0) {  // during the next save, or else just after it
      const std::int64_t next = newest("run") + 1;
      const fs::path part = folder_ / fmt::format("run/checkpoints/step-{:08}.part", next);
      ASSERT_TRUE(test::eventually([&] { return fs::exists(part) || newest("run") >= next; }));
    }
    kill(launcher, SIGKILL);
    ASSERT_EQ(wait_for(launcher), -SIGKILL) << log("run");
    for (const pid_t child : children) {
      EXPECT_TRUE(test::eventually([&] { return !runs(child); })) << "a rank outlives them all";
    }
    EXPECT_GE(newest("run"), last);
    last = newest("run");
    for (const std::int64_t step : checkpoints("run")) {
      EXPECT_EQ(CheckpointFolder(folder_ / "run").load(step).shards.size(), 2U);
    }
  }
}

TEST_F(Ranks, TheLauncherHandsSignalsOn) {
  const pid_t launcher = start("run", endless({"--processes", "2"}));
  ASSERT_TRUE(test::eventually([&] { return fs::exists(folder_ / "run" / "log.csv"); }))
      << log("run");
  kill(launcher, SIGUSR1);
  ASSERT_TRUE(reaches("run", 1)) << log("run");
  const std::int64_t first = newest("run");
  kill(launcher, SIGTERM);
  EXPECT_EQ(wait_for(launcher), 143) << log("run");
  EXPECT_GT(newest("run"), first);
}

TEST_F(Ranks, TheLauncherDoesNotHideAMistake) {
  EXPECT_EQ(run("run", {"--processes", "2", "--set", "train.stepz=3"}), 2);
  EXPECT_EQ(run("run", {"--processes", "2", "--set", "batch.global=5"}), 2);
  EXPECT_NE(log("run").find("2 processes"), std::string::npos) << log("run");
  EXPECT_EQ(run("run", {"--processes", "2", "--preview", "1"}), 2);
  EXPECT_EQ(run("run", {"--gpus", "2", "--device", "cpu"}), 2);
  const pid_t twice = start("run", {"--processes", "2"}, torchrun(0, 2, free_port()));
  EXPECT_EQ(wait_for(twice), 2);
}

}  // namespace
}  // namespace oasis::train

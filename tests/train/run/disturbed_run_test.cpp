#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <random>
#include <string>

#include "../train_program.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Repeatedly terminates or kills a run, fills its disk and damages a checkpoint, then compares the
/// result with an undisturbed run. Set OASIS_DISTURBANCES=20 for more disturbances than the
/// default, and run `build/bin/train_test --gtest_filter=DisturbedRun.*`.
class DisturbedRun : public TrainProgram {
 protected:
  static int disturbances() {
    const char* wanted = std::getenv("OASIS_DISTURBANCES");
    return wanted == nullptr ? 4 : std::atoi(wanted);
  }
  static std::int64_t length() { return 10 * std::int64_t{std::max(disturbances(), 2)}; }
  static Arguments arguments() {
    return {"--resume", "auto",
            "--set",    "train.steps=" + std::to_string(length()),
            "--set",    "train.save_every=3",
            "--set",    "batch.global=1"};
  }

  /// Imitates a full disk: while `full`, the process's file size limit is too small for a
  /// checkpoint.
  static void fill_disk(pid_t process, bool full) {
    rlimit limit{};
    prlimit(process, RLIMIT_FSIZE, nullptr, &limit);
    limit.rlim_cur = full ? 20000 : limit.rlim_max;
    ASSERT_EQ(prlimit(process, RLIMIT_FSIZE, &limit, nullptr), 0);
  }

  void damage_newest() const {
    const fs::path folder = folder_ / "run/checkpoints";
    char name[32];
    std::snprintf(name, sizeof(name), "step-%08ld", static_cast<long>(newest("run")));
    std::fstream file(folder / name / "optimizer-0-of-1.safetensors",
                      std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(30000);
    file.write(std::string(5000, 'x').data(), 5000);
    ASSERT_TRUE(file.good());
  }

  std::size_t refused_checkpoints() const {
    const std::string said = log("run");
    std::size_t count = 0;
    for (auto at = said.find("could not be saved"); at != std::string::npos;
         at = said.find("could not be saved", at + 1)) {
      ++count;
    }
    return count;
  }

  /// Returns the number of loss rows that log.csv has for each step.
  std::map<std::int64_t, int> logged_steps() const {
    std::ifstream stream(folder_ / "run/log.csv");
    std::map<std::int64_t, int> steps;
    for (std::string line; std::getline(stream, line);) {
      if (line.find(",loss,") != std::string::npos) ++steps[std::atoll(line.c_str())];
    }
    return steps;
  }
};

TEST_F(DisturbedRun, EndsWithTheBitsOfOneThatWasLeftAlone) {
  ASSERT_EQ(run("straight", arguments()), 0) << log("straight");

  enum Kind { kTerminate, kHangUp, kKill, kFullDisk };
  std::mt19937 random(7);
  const auto some_operations = [&] { return static_cast<int>(random() % 8); };
  const int count = disturbances();
  for (int round = 0; round < count; ++round) {
    const std::int64_t before = newest("run");
    const pid_t process = start_stepping("run", arguments());
    // The disturbances are spread over the first three quarters of the run.
    const std::int64_t until = std::max(before + 1, length() * 3 / 4 * (round + 1) / count);
    ASSERT_TRUE(test::step_until(process, [&] { return newest("run") >= until; })) << log("run");
    ASSERT_TRUE(test::step_over(process, some_operations())) << log("run");
    const Kind kind = static_cast<Kind>(round % 4);
    if (kind == kFullDisk) {
      const auto refusals = refused_checkpoints();
      fill_disk(process, true);
      ASSERT_TRUE(test::step_until(process, [&] { return refused_checkpoints() > refusals; }))
          << log("run");
      fill_disk(process, false);
      ASSERT_TRUE(test::step_over(process, some_operations())) << log("run");
    }
    const int signal = kind == kTerminate ? SIGTERM : kind == kHangUp ? SIGHUP : SIGKILL;
    kill(process, signal);
    ASSERT_EQ(wait_for(process), signal == SIGKILL ? -SIGKILL : 143) << log("run");
    if (round == count / 2) damage_newest();
  }
  ASSERT_LT(newest("run"), length()) << "the disturbances came too late";
  ASSERT_EQ(run("run", arguments()), 0) << log("run");
  expect_same_model("straight", "run");
  EXPECT_NE(log("run").find("is damaged"), std::string::npos) << log("run");
  EXPECT_EQ(refused_checkpoints() > 0, count > kFullDisk);
  const auto steps = logged_steps();
  EXPECT_EQ(steps.size(), static_cast<std::size_t>(length()));
  for (const auto& [step, times] : steps) EXPECT_EQ(times, 1) << "step " << step;
}

}  // namespace
}  // namespace oasis::train

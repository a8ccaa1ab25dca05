#include <gtest/gtest.h>

#include <string>

#include "../train_program.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

/// Tests how `oasis-train` handles what a long run may meet, such as signals and damaged files.
class Run : public TrainProgram {
 protected:
  static Arguments steps(std::int64_t count, const Arguments& settings = {}) {
    Arguments arguments = {"--resume", "auto", "--set", "train.steps=" + std::to_string(count)};
    for (const std::string& setting : settings)
      arguments.insert(arguments.end(), {"--set", setting});
    return arguments;
  }
  pid_t start_endless(const std::string& output, const Arguments& settings = {}) {
    const pid_t process = start(output, steps(100000, settings));
    EXPECT_TRUE(test::eventually([&] { return fs::exists(folder_ / output / "log.csv"); }))
        << log(output);
    return process;
  }
  bool says(const std::string& output, const std::string& text) const {
    return log(output).find(text) != std::string::npos;
  }
};

TEST_F(Run, GoesOnFromTheLastGoodStateAfterItHasDiverged) {
  const Arguments often = {"train.save_every=2", "train.keep_last=2", "data.frames=5"};
  ASSERT_EQ(run("run", steps(6, often)), 0) << log("run");
  Arguments wild = often;
  wild.insert(wild.end(), {"optimizer.rate=1", "optimizer.clip=off"});
  EXPECT_EQ(run("run", steps(400, wild)), 1) << log("run");
  EXPECT_TRUE(says("run", "resumes from the last good checkpoint, step 6;")) << log("run");
  EXPECT_TRUE(says("run", "set optimizer.clip")) << log("run");
  EXPECT_EQ(newest("run"), 6);
  EXPECT_EQ(run("run", steps(8, often)), 0) << log("run");
}

TEST_F(Run, PassesOverADamagedCheckpointWhateverTheNumberOfRanks) {
  limit_rounding();
  world_ = 2;
  for (const int count : {2, 4}) {
    ASSERT_EQ(run("run", steps(count, {"batch.global=6"})), 0) << log("run");
  }
  fs::resize_file(folder_ / "run/checkpoints/step-00000004/optimizer-1-of-2.safetensors", 1000);
  world_ = 3;
  EXPECT_EQ(run("run", steps(5, {"batch.global=6"})), 0) << log("run");
  EXPECT_TRUE(says("run", "step 4 is damaged")) << log("run");
  EXPECT_EQ(checkpoints("run"), (std::vector<std::int64_t>{2, 5}));
  world_ = 1;
  ASSERT_EQ(run("straight", steps(5, {"batch.global=6"})), 0);
  EXPECT_LT(distance("straight", "run"), 1e-6);
}

TEST_F(Run, SavesWhenTheTerminalIsClosed) {
  const pid_t process = start_endless("run");
  kill(process, SIGHUP);
  // A closed terminal sends SIGHUP twice: from the shell and from the kernel.
  kill(process, SIGHUP);
  EXPECT_EQ(wait_for(process), 143) << log("run");
  EXPECT_EQ(checkpoints("run").size(), 1U);

  Arguments two = steps(100000);
  two.insert(two.end(), {"--processes", "2"});
  const pid_t launcher = start("ranks", two);
  ASSERT_TRUE(test::eventually([&] { return fs::exists(folder_ / "ranks/log.csv"); }))
      << log("ranks");
  kill(launcher, SIGHUP);
  EXPECT_EQ(wait_for(launcher), 143) << log("ranks");
  EXPECT_EQ(checkpoints("ranks").size(), 1U);
}

TEST_F(Run, GoesOnUnderNohup) {
  const auto before = signal(SIGHUP, SIG_IGN);  // The child process inherits the ignored signal.
  const pid_t process = start_endless("run");
  signal(SIGHUP, before);
  kill(process, SIGHUP);
  kill(process, SIGUSR1);
  ASSERT_TRUE(reaches("run", 1)) << log("run");
  const std::int64_t first = newest("run");
  kill(process, SIGUSR1);
  EXPECT_TRUE(reaches("run", first + 1)) << log("run");
}

TEST_F(Run, KeepsItsOutputForItself) {
  const pid_t first = start_endless("run", {"train.save_every=1"});
  EXPECT_EQ(run("run", steps(3)), 2);
  EXPECT_TRUE(says("run", "process " + std::to_string(first))) << log("run");
  const std::int64_t step = newest("run");
  EXPECT_TRUE(reaches("run", step + 2)) << "the first run goes on";
  kill(first, SIGKILL);
  ASSERT_EQ(wait_for(first), -SIGKILL);
  EXPECT_EQ(run("run", steps(newest("run") + 1)), 0) << "its lock is gone with it\n" << log("run");
}

TEST_F(Run, DoesNotWriteAmongItsSamples) {
  EXPECT_EQ(run("samples/run", steps(1)), 2);
  EXPECT_TRUE(says("samples/run", "is inside data.train")) << log("samples/run");
  EXPECT_FALSE(fs::exists(folder_ / "samples/run"));
}

}  // namespace
}  // namespace oasis::train

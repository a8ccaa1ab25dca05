#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <thread>

#include "support/folder_test.h"

// `--resume` against kill -9 at random moments and a disk that is full for a while.
// OASIS_KILLS=20 does it longer than the tests do by themselves.

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

constexpr int kFrames = 400, kPart = 8, kChunk = 9;

struct KilledModel {
  const char* name;
  const char* model;  ///< and more options
};

class KilledRuns : public test::FolderTest, public testing::WithParamInterface<KilledModel> {
 protected:
  void SetUp() override {
    options_ = fmt::format("--model {} --resume --part-frames {} --chunk {} --overlap 3",
                           GetParam().model, kPart, kChunk);
    make_clip("film.mkv",
              "-f lavfi -i 'testsrc=s=48x32:d=4[a];testsrc2=s=48x32:d=12[b];[a][b]concat' "
              "-f lavfi -i sine=d=16 -pix_fmt yuv420p");
  }

  static int kills() {
    const char* wanted = std::getenv("OASIS_KILLS");
    return wanted == nullptr ? 3 : std::atoi(wanted);
  }

  /// Starts to make `output`. On a full disk, for which the limit of its files stands, no part
  /// fits.
  pid_t start(const std::string& output, bool full) const {
    return test::start_shell(
        fmt::format("exec {} oasis-infer film.mkv {} --progress json --json report.json {} 2>said",
                    full ? "prlimit --fsize=4000:" : "", output, options_),
        folder_);
  }

  /// Frames in whole parts.
  int kept() const {
    int parts = 0;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(folder_ / "out.mkv.part.d", none)) {
      if (entry.path().extension() == ".packets") ++parts;
    }
    return parts * kPart;
  }

  /// Frames that the last run had made when it last told; 0: it had not told yet.
  double made() const {
    std::ifstream lines(folder_ / "said");
    double done = 0;
    for (std::string line; std::getline(lines, line);) {
      const auto told = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
      if (told.is_object() && told["progress"] == "upscaling") done = told["done"];
    }
    return done;
  }

  std::string options_;
};

TEST_P(KilledRuns, GiveTheSameFileAndLoseAPartAtMost) {
  std::mt19937 random(42);
  int status = 0;
  waitpid(start("whole.mkv", false), &status, 0);
  ASSERT_EQ(status, 0) << read_file("said");
  const std::string whole = read_file("whole.mkv");
  int killed = 0, full_ends = 0, finished = 0, told = 0;
  while (killed < kills() || finished == 0) {
    const bool last = killed >= kills();
    const bool full = !last && random() % 4 == 0;
    const int before = kept();
    fs::remove(folder_ / "said");
    const pid_t child = start("out.mkv", full);
    // From when it has begun to work: loading the program takes longer than the rest. Every other
    // run gets a part further, however busy the machine is.
    const bool further = !full && killed % 2 == 0;
    for (int i = 0; !last && i < 6000 && !fs::exists(folder_ / "out.mkv"); ++i) {
      const std::string said = read_file("said");
      if (said.find("error: ") != std::string::npos) break;
      if (said.find(" -> ") != std::string::npos && (!further || kept() > before)) break;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    if (!last) {
      const auto delay = random() % 1500;
      // Progress is told after two seconds.
      std::this_thread::sleep_for(std::chrono::milliseconds(killed % 3 == 1 ? 2200 : delay));
      kill(child, SIGKILL);
    }
    waitpid(child, &status, 0);
    if (fs::exists(folder_ / "out.mkv")) {
      EXPECT_FALSE(full);
      EXPECT_TRUE(read_file("out.mkv") == whole) << "after " << killed << " kills";
      if (WIFEXITED(status)) {  // else it was killed on its last metres
        EXPECT_EQ(WEXITSTATUS(status), 0) << read_file("said");
        const auto report = nlohmann::json::parse(read_file("report.json"));
        EXPECT_EQ(report["frames_done_before"], before);
        EXPECT_EQ(report["frames"], kFrames - before);
        EXPECT_FALSE(fs::exists(folder_ / "out.mkv.part.d"));
      }
      fs::remove(folder_ / "out.mkv");
      fs::remove_all(folder_ / "out.mkv.part.d");
      ++finished;
      continue;
    }
    if (WIFEXITED(status)) {  // it said that nothing can be written, and ended
      EXPECT_TRUE(full) << read_file("said");
      EXPECT_EQ(WEXITSTATUS(status), 1) << read_file("said");
      ++full_ends;
    } else {
      EXPECT_EQ(WTERMSIG(status), SIGKILL);
      ++killed;
    }
    EXPECT_GE(kept(), before) << "finished parts are lost";
    EXPECT_LE(before + made() - kept(), kPart + kChunk) << read_file("said");
    told += made() > 0 ? 1 : 0;
  }
  RecordProperty("ends on a full disk", full_ends);
  RecordProperty("finished", finished);
  RecordProperty("told", told);
}

INSTANTIATE_TEST_SUITE_P(
    Models, KilledRuns,
    testing::Values(KilledModel{"SingleFrames", OASIS_SOURCE_DIR
                                "/tests/compat/ec361b7/models/compact --threads 1"},
                    KilledModel{
                        "Chunks", OASIS_SOURCE_DIR
                        "/tests/compat/ec361b7/models/taehv --threads 2 --devices cpu,cpu"}),
    [](const auto& each) { return std::string(each.param.name); });

}  // namespace
}  // namespace oasis::jobs

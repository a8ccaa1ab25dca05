#include <fmt/format.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <vector>

#include "support/file_steps.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/waiting.h"

// Tests `--resume` after kill -9 in each phase of a run, and after the disk was temporarily full.
// Set OASIS_KILLS=20 for more kills than the default.

namespace oasis::jobs {
namespace {

namespace fs = std::filesystem;

constexpr int kFrames = 288, kPart = 8, kChunk = 9;
constexpr int kReadAhead = 200;  ///< more frames than fit between the reader and the encoder

struct KilledModel {
  const char* name;
  std::string model;  ///< The value of --model, and any further options.
  int chunks;  ///< The number of chunks that the model may have started but not yet delivered.
};

class KilledRuns : public test::FolderTest, public testing::WithParamInterface<KilledModel> {
 protected:
  /// Makes the film, and the result of an uninterrupted run.
  void prepare(int frames) {
    options_ =
        fmt::format("--model {} --precision fp32 --resume --part-frames {} --chunk {} --overlap 3",
                    GetParam().model, kPart, kChunk);
    // Uncompressed, so that the program cannot buffer much of it. The noise makes each part large.
    const double seconds = frames / 25.0;
    make_clip("film.mkv",
              fmt::format("-f lavfi -i 'testsrc=s=24x16:d={}[a];testsrc2=s=24x16:d={}[b];[a][b]"
                          "concat,format=yuv420p,noise=alls=20:allf=t' -f lavfi -i "
                          "sine=r=22050:d={} -c:v rawvideo -c:a pcm_s16le",
                          seconds / 4, seconds * 3 / 4, seconds));
    ASSERT_EQ(shell(test::forked(command("whole.mkv"))), 0) << read_file("said");
  }

  static int kills() {
    const char* wanted = std::getenv("OASIS_KILLS");
    return wanted == nullptr ? 3 : std::atoi(wanted);
  }

  std::string command(const std::string& output) const {
    return fmt::format("oasis-infer film.mkv {} --progress json --json report.json {} 2>said",
                       output, options_);
  }

  /// Starts a run with the given hooks.
  pid_t start(const test::FileHooks& /*hooks*/) const {
    fs::remove(folder_ / "said");
    return test::start_shell("exec " + command("out.mkv"), folder_);
  }

  /// Returns the number of frames in the finished parts on disk.
  int kept() const {
    int parts = 0;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(folder_ / "out.mkv.part.d", none)) {
      if (entry.path().extension() == ".packets") ++parts;
    }
    return parts * kPart;
  }

  fs::path part(int number) const {
    return folder_ / fmt::format("out.mkv.part.d/{:06d}.packets", number);
  }

  /// Returns the number of finished frames in each progress report of the last run.
  std::vector<double> reported() const {
    std::ifstream lines(folder_ / "said");
    std::vector<double> done;
    for (std::string line; std::getline(lines, line);) {
      const auto told = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
      if (told.is_object() && told.at("progress") == "upscaling") done.push_back(told.at("done"));
    }
    return done;
  }

  /// Kills a run `operations` file operations after it has created `file`.
  void kill_after(const fs::path& file, int operations = 0) const {
    const int before = kept();
    const pid_t child = start(test::FileHooks::stepping());
    EXPECT_TRUE(test::step_until_exists(child, file) && test::step_over(child, operations))
        << file << "\n"
        << read_file("said");
    EXPECT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
    EXPECT_GE(kept(), before) << "finished parts are lost";
  }

  /// Stalls a run's input after part `number`, expects the frames processed so far to reach the
  /// disk, and then kills the run.
  void kill_when_stalled_after(int number) const {
    const int before = kept();
    const pid_t child = start(test::FileHooks::stall_reads_after(part(number)));
    EXPECT_TRUE(test::eventually([&] { return fs::exists(part(number)); })) << read_file("said");
    const std::size_t reports = reported().size();
    EXPECT_TRUE(test::eventually([&] {
      const int on_disk = kept();
      const std::vector<double> done = reported();
      return done.size() > reports &&
             before + done.back() - on_disk <= kPart + GetParam().chunks * kChunk;
    })) << kept()
        << " frames are kept\n"
        << read_file("said");
    EXPECT_EQ(test::exit_status_after(SIGKILL, child), -SIGKILL);
    EXPECT_GE(kept(), number * kPart) << "finished parts are lost";
    EXPECT_LE(kept(), number * kPart + kReadAhead) << "the part was written late";
  }

  /// A file size limit imitates a full disk, on which no part fits.
  void run_on_a_full_disk() const {
    const int before = kept();
    EXPECT_EQ(shell("prlimit --fsize=4000: " + command("out.mkv")), 1) << read_file("said");
    EXPECT_FALSE(fs::exists(folder_ / "out.mkv"));
    EXPECT_GE(kept(), before) << "finished parts are lost";
  }

  /// Resumes to the end, checks the result and removes it.
  void finish() const {
    const int before = kept();
    ASSERT_EQ(shell(test::forked(command("out.mkv"))), 0) << read_file("said");
    EXPECT_TRUE(read_file("out.mkv") == read_file("whole.mkv"));
    const auto report = nlohmann::json::parse(read_file("report.json"));
    EXPECT_EQ(report["frames_done_before"], before);
    EXPECT_EQ(report["frames"], kFrames - before);
    EXPECT_FALSE(fs::exists(folder_ / "out.mkv.part.d"));
    fs::remove(folder_ / "out.mkv");
  }

  std::string options_;
};

TEST_P(KilledRuns, GiveTheSameFileAndLoseAPartAtMost) {
  ASSERT_NO_FATAL_FAILURE(prepare(kFrames));
  std::mt19937 random(42);
  kill_after(folder_ / "out.mkv.part.d/journal.json");
  for (int killed = 0; killed < kills() && !HasFailure(); ++killed) {
    const int left = (kFrames - kept()) / kPart;
    if (left < 3) finish();
    const int number = kept() / kPart + 1 + static_cast<int>(random() % 2) * (left > 8 ? 6 : 0);
    if (killed % 3 == 1) {
      kill_when_stalled_after(number);
    } else if (killed % 3 == 0) {
      kill_after(part(number), 1);  // while it writes the next part
      run_on_a_full_disk();
    } else {
      kill_after(part(number));
    }
    EXPECT_FALSE(fs::exists(folder_ / "out.mkv"));
  }
  finish();
}

TEST_P(KilledRuns, GiveTheSameFileWhenKilledAtTheEnd) {
  constexpr int parts = 4;
  ASSERT_NO_FATAL_FAILURE(prepare(parts * kPart));
  kill_after(part(parts), 3);  // while it joins the parts
  EXPECT_FALSE(fs::exists(folder_ / "out.mkv"));
  kill_after(folder_ / "out.mkv");
  EXPECT_TRUE(read_file("out.mkv") == read_file("whole.mkv"));
}

INSTANTIATE_TEST_SUITE_P(
    Models, KilledRuns,
    testing::Values(
        KilledModel{"SingleFrames", test::compat_dir() + "/ec361b7/models/compact --threads 1", 1},
        KilledModel{"Chunks",
                    test::compat_dir() + "/ec361b7/models/taehv --threads 2 --devices cpu,cpu", 4}),
    [](const auto& each) { return std::string(each.param.name); });

}  // namespace
}  // namespace oasis::jobs

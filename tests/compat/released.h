#pragma once

#include <ATen/TensorOperators.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <limits>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "catalogue/install.h"
#include "checkpoint/safetensors.h"
#include "core/progress.h"
#include "oasis/core/log.h"
#include "oasis/media/video_reader.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::compat {

namespace fs = std::filesystem;

/// Returns the commits of the releases whose folder in tests/compat has `name`. Since 6c8dceb2, a
/// folder holds only what is new in its release.
inline std::vector<std::string> releases_with(const std::string& name) {
  std::vector<std::string> commits;
  for (const auto& entry : fs::directory_iterator(test::compat_dir())) {
    if (fs::exists(entry.path() / name)) commits.push_back(entry.path().filename().string());
  }
  std::sort(commits.begin(), commits.end());
  return commits;
}

/// Names each instance of a test after its release.
inline std::string commit_of(const testing::TestParamInfo<std::string>& info) { return info.param; }

/// Returns the text of a head map without its note, whose wording differs between releases.
inline std::string without_note(std::string map) {
  const std::size_t note = map.find("note:");
  return note == std::string::npos ? map : map.erase(note, map.find('\n', note) + 1 - note);
}

/// A fixture with the files that a release wrote (README.md) and a temporary folder.
class Released : public test::FolderTest, public testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    // Ignore the user's installed models, and download nothing.
    setenv("OASIS_MODELS_DIR", (folder_ / "models").c_str(), 1);
    catalogue::allow_downloads(false);
    log::set_level(log::Level::warn);
    Progress::silence(true);
    setenv("OMP_NUM_THREADS", "1", 1);  // more threads only slow down models this small
  }

  /// Like `shell`, but forks the program in the command's first word.
  int execute(const std::string& command) const { return shell(test::forked(command)); }

  /// Whether `execute(command)` returns 0. A failure shows the command and its output.
  testing::AssertionResult succeeds(const std::string& command) const {
    const int status = execute(command);
    return testing::AssertionResult(status == 0) << command << "\nexit code " << status << "\n"
                                                 << said();
  }

  /// Runs a command of scripts/, and forks the `programs` that it calls.
  int run_script(const std::string& command, const std::vector<std::string>& programs) const {
    for (const auto& program : programs) test::write_forked_program(folder_ / "bin", program);
    return shell("OASIS_BIN_DIR=$PWD/bin " + test::source_dir() + "/scripts/" + command);
  }

  /// Returns the path of one of the release's files or folders.
  static fs::path kept(const std::string& name) {
    return fs::path(test::compat_dir()) / GetParam() / name;
  }

  /// Whether the version's checkpoints identify their start model by hashes.
  static bool has_hashes_of_start() {
    return test::read_file(kept("run/checkpoints/step-00000002/state.json"))
               .find("start_identity") != std::string::npos;
  }

  /// Makes a writable copy of `kept(name)`, with the modification times that the release recorded.
  fs::path copied(const std::string& name) const {
    const fs::path copy = folder_ / fs::path(name).filename();
    fs::copy(kept(name), copy, fs::copy_options::recursive);
    set_times(copy);
    return copy;
  }

  static void set_times(const fs::path& path) {
    const auto made = std::chrono::file_clock::from_sys(
        std::chrono::sys_seconds(std::chrono::seconds(1767225600)));
    if (fs::is_directory(path)) {
      for (const auto& entry : fs::directory_iterator(path)) set_times(entry.path());
    } else {
      fs::last_write_time(path, made);
    }
  }

  /// The difference between two videos or image folders, in 8-bit code values. It is infinite if
  /// their lengths or sizes differ.
  struct Difference {
    double most = 0;
    double of_a_frame = 0;  ///< the largest root mean square difference of any frame
  };
  /// Compares at most the first `frames` frames of `a` and `b`.
  static Difference difference(const fs::path& a, const fs::path& b,
                               std::int64_t frames = std::numeric_limits<std::int64_t>::max()) {
    const auto first = media::VideoReader::open(a, quiet());
    const auto second = media::VideoReader::open(b, quiet());
    constexpr Difference all{INFINITY, INFINITY};
    Difference found;
    media::Frame one, other;
    for (std::int64_t i = 0; first->next(one); ++i) {
      if (i == frames) return found;
      if (!second->next(other) || one.rgb.size() != other.rgb.size()) return all;
      double squares = 0;
      for (std::size_t value = 0; value < one.rgb.size(); ++value) {
        const double step = 255.0 * std::abs(one.rgb[value] - other.rgb[value]);
        found.most = std::max(found.most, step);
        squares += step * step;
      }
      found.of_a_frame =
          std::max(found.of_a_frame, std::sqrt(squares / static_cast<double>(one.rgb.size())));
    }
    return second->next(other) ? all : found;
  }

  /// The Euclidean distance of the tensors in `file` from those of the same names in `other`.
  double distance(const fs::path& file, const fs::path& other) const {
    const auto others = checkpoint::load_safetensors(folder_ / other);
    double squares = 0;
    for (const auto& [name, tensor] : checkpoint::load_safetensors(folder_ / file)) {
      squares += (tensor - others.at(name)).square().sum().item<double>();
    }
    return std::sqrt(squares);
  }

  /// Expects that `log` has the same loss as `released_log` at each of that log's four steps.
  void expect_losses_of_4_steps(const fs::path& log, const fs::path& released_log) const {
    const auto now = losses(read_file(log));
    const auto then = losses(read_file(released_log));
    ASSERT_EQ(then.size(), 4U);
    for (const auto& [step, loss] : then) {
      ASSERT_TRUE(now.contains(step)) << step;
      EXPECT_NEAR(now.at(step), loss, 1e-5 * std::abs(loss)) << step;
    }
  }

 private:
  /// Returns the loss of each step, from CSV lines "step,name,value".
  static std::map<std::string, double> losses(const std::string& csv) {
    std::map<std::string, double> values;
    std::istringstream lines(csv);
    for (std::string line; std::getline(lines, line);) {
      const auto comma = line.rfind(',');
      if (line.find(",loss,") != std::string::npos) {
        values[line.substr(0, comma)] = std::stod(line.substr(comma + 1));
      }
    }
    return values;
  }

  static media::ReaderOptions quiet() {
    media::ReaderOptions options;
    options.quiet = true;
    return options;
  }
};

}  // namespace oasis::compat

#include "dry_run.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>

#include "support/forked.h"
#include "support/paths.h"

namespace mock {
namespace {

namespace fs = std::filesystem;
using oasis::test::shell_word;

double value_or_zero(const std::map<std::string, double>& table, const std::string& label) {
  const auto found = table.find(label);
  return found == table.end() ? 0 : found->second;
}

void add_report(const fs::path& path, Outcome& outcome) {
  ++outcome.processes;
  std::ifstream file(path);
  std::string table, label;
  double number = 0;
  while (file >> table >> number && std::getline(file.ignore(), label)) {
    if (table == "total") outcome.totals[label] += number;
    if (table == "warm_up") outcome.warm_up[label] += number;
    if (table == "kernel") outcome.kernels[label] += number;
    if (table == "peak") outcome.peaks[label] = std::max(outcome.peaks[label], number);
    if (table == "problem") outcome.problems.push_back(label);
  }
}

/// Puts an entry in front of a list in the environment, for as long as it lives.
class Prepended {
 public:
  Prepended(const char* name, const std::string& entry) : name_(name) {
    if (const char* value = std::getenv(name)) before_ = value;
    ::setenv(name, (before_.empty() ? entry : entry + ":" + before_).c_str(), 1);
  }
  ~Prepended() { ::setenv(name_, before_.c_str(), 1); }

 private:
  const char* name_;
  std::string before_;
};

std::string mock_dir() { return oasis::test::build_dir() + "/mock_cuda"; }

/// Is `test::forked` with a server that has loaded the mock, as tests/mock_cuda/run would.
std::string forked_under_mock(const std::string& command) {
  const Prepended folder("LD_LIBRARY_PATH", mock_dir()), library("LD_PRELOAD", "libcuda.so.1");
  return oasis::test::forked(command);
}

}  // namespace

double Outcome::total(const std::string& label) const { return value_or_zero(totals, label); }

double Outcome::peak(const std::string& label) const { return value_or_zero(peaks, label); }

double Outcome::after_warm_up(const std::string& label) const {
  return total(label) - value_or_zero(warm_up, label);
}

double Outcome::launches(const std::string& part) const {
  double sum = 0;
  for (const auto& [name, count] : kernels) {
    if (name.find(part) != std::string::npos) sum += count;
  }
  return sum;
}

testing::AssertionResult succeeded(const Outcome& outcome) {
  if (outcome.status == 0 && outcome.problems.empty()) return testing::AssertionSuccess();
  return testing::AssertionFailure() << outcome.output;
}

void DryRun::SetUpTestSuite() {
  ::setenv("SOURCE", oasis::test::source_dir().c_str(), 1);
  ::setenv("MOCK_CUDA_DIR", mock_dir().c_str(), 1);
  ::setenv("OMP_NUM_THREADS", "1", 1);
  ::setenv("OMP_WAIT_POLICY", "passive", 1);
  ::unsetenv("OASIS_SKIP_KERNEL_CHECK");
}

void DryRun::SetUp() {
  const fs::path shared = fs::temp_directory_path() / "in.mp4";
  if (!fs::exists(shared)) {
    make_clip(shared,
              "-i '" + oasis::test::source_dir() +
                  "/samples/sample.mp4' -frames:v 9 -an -vf crop=128:128 -preset ultrafast");
  }
  fs::copy(shared, folder_);
}

int DryRun::shell(const std::string& command) const {
  const int status = FolderTest::shell(
      R"(export PATH="$PWD/bin:$PATH" XDG_CACHE_HOME="$PWD/cache" XDG_CONFIG_HOME="$PWD/config" && )" +
      command);
  if (status != 0) std::cerr << said();
  return status;
}

void DryRun::convert(const std::string& arguments) const {
  ASSERT_EQ(shell(oasis::test::forked("oasis-convert " + arguments + " --quiet")), 0);
}

void DryRun::link_large_model(const std::string& size, int layers) const {
  const std::string script = "\"$SOURCE/tests/mock_cuda/";
  const fs::path first = fs::temp_directory_path() / size;
  const fs::path shared = first.string() + "-" + std::to_string(layers);
  if (!fs::exists(first)) {
    convert("init --precision bf16 --layers 1 --size " + size + " " + shell_word(first));
    if (size == "wan-1.3b") {
      ASSERT_EQ(shell(script + "add_prompt\" " + shell_word(first)), 0);
    }
  }
  if (!fs::exists(shared)) {
    ASSERT_EQ(shell(script + "repeat_blocks\" " + shell_word(first) + " " + std::to_string(layers) +
                    " " + shell_word(shared)),
              0);
  }
  ASSERT_EQ(shell("rm -rf model && cp -rl " + shell_word(shared) + " model"), 0);
}

void DryRun::write_mixed_heads(int layers) const {
  const std::string four = "window, global, intra, global";
  const std::string row = "  - [" + four + ", " + four + ", " + four + "]\n";
  std::string map = "format: 1\nwindow: [3, 5, 5]\nlayers:\n";
  for (int layer = 0; layer < layers; ++layer) map += row;
  write_file("model/head_map.yaml", map);
}

void DryRun::link_zero_weights() const {
  const fs::path shared = fs::temp_directory_path() / "weights";
  if (!fs::exists(shared)) {
    ASSERT_EQ(shell("\"$SOURCE/tests/mock_cuda/zero_weights\" " + shell_word(shared)), 0);
  }
  fs::create_directory_symlink(shared, folder_ / "weights");
}

void DryRun::make_noise(const std::string& size, int frames) const {
  make_clip("noise.y4m", "-f lavfi -i color=gray:size=" + size +
                             ",format=yuv420p,noise=c0_strength=12:c0_flags=t -frames:v " +
                             std::to_string(frames));
}

void DryRun::make_test_set() const {
  ASSERT_EQ(shell("mkdir -p set/lq set/hq && cp in.mp4 set/lq && cp in.mp4 set/hq"), 0);
}

Outcome DryRun::run(const std::string& command, const std::string& variables, int gpus) const {
  return run_on("rtx4090:" + std::to_string(gpus), command,
                "MOCK_CUDA_ARCH=" + std::to_string(OLDEST_ARCHITECTURE) + " " + variables);
}

Outcome DryRun::run_on(const std::string& gpu, const std::string& command,
                       const std::string& variables) const {
  const fs::path reports = folder_ / "reports";
  fs::remove_all(reports);
  fs::create_directory(reports);
  Outcome outcome;
  outcome.status = shell("MOCK_CUDA_KNOWN_BUGS=1 " + variables +
                         " MOCK_CUDA_REPORTS=reports \"$SOURCE/tests/mock_cuda/run\" " + gpu + " " +
                         (command.starts_with("oasis-") ? forked_under_mock(command) : command) +
                         " > output.txt 2>&1");
  outcome.output = read_file("output.txt");
  for (const auto& report : fs::directory_iterator(reports)) add_report(report.path(), outcome);
  return outcome;
}

}  // namespace mock

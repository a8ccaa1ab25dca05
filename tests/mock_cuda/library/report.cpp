#include "report.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <functional>
#include <map>
#include <unordered_map>

#include "call_stack.h"
#include "main_thread.h"
#include "settings.h"
#include "state.h"

namespace mock {
namespace {

using Table = std::map<std::string, double, std::less<>>;

struct Tables {
  Table total;
  Table warm_up;  ///< a copy of `total` from the end of the warm-up
  Table peak;
  Table sync;     ///< synchronisations, keyed by call stack
  Table launch;   ///< kernel launches, keyed by call stack
  Table problem;  ///< problems, keyed by text and call stack
  std::unordered_map<std::string, double> kernel;
};

Tables& tables() { return immortal<Tables>(); }

clockid_t main_thread_clock = CLOCK_THREAD_CPUTIME_ID;

[[gnu::constructor]] void find_main_thread_clock() {
  pthread_getcpuclockid(pthread_self(), &main_thread_clock);
}

double seconds_on(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

void record_host_usage() {
  tables().total["CPU ms, all threads"] = 1e3 * seconds_on(CLOCK_PROCESS_CPUTIME_ID);
  tables().total["CPU ms, main thread"] = 1e3 * seconds_on(main_thread_clock);
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  record_peak("host RSS GB", static_cast<double>(usage.ru_maxrss) * 1024 / 1e9);
}

template <class Rows>
void write_table(std::FILE* file, const char* name, const Rows& rows) {
  for (const auto& [label, number] : rows) {
    std::fprintf(file, "%s\t%f\t%s\n", name, number, label.c_str());
  }
}

}  // namespace

void count(std::string_view label, double amount) {
  const auto held = lock();
  Table& total = tables().total;
  auto found = total.find(label);
  if (found == total.end()) found = total.emplace(label, 0).first;
  found->second += amount;
}

void record_peak(const std::string& label, double amount) {
  const auto held = lock();
  double& peak = tables().peak[label];
  peak = std::max(peak, amount);
}

void count_launch(const std::string& kernel) {
  static const bool with_call_sites = setting("MOCK_CUDA_SITES", 0) != 0;
  const auto held = lock();
  count("launches");
  ++tables().kernel[kernel];
  if (with_call_sites) ++tables().launch[call_stack()];
}

void count_synchronisation() {
  const auto held = lock();
  count("synchronisations");
  if (on_main_thread()) count("synchronisations, main thread");
  ++tables().sync[call_stack()];
}

void report_problem(const std::string& text) {
  constexpr std::size_t longest = 300;
  const auto held = lock();
  ++tables().problem[text.substr(0, std::min(longest, text.find('\n'))) + call_stack()];
}

void report_violation(const std::string& text) { report_problem("VIOLATION: " + text); }

void end_warm_up() {
  const auto held = lock();
  if (!tables().warm_up.empty()) return;
  record_host_usage();
  tables().warm_up = tables().total;
}

double thread_seconds() { return seconds_on(CLOCK_THREAD_CPUTIME_ID); }

void write_report() {
  const char* folder = std::getenv("MOCK_CUDA_REPORTS");
  const auto held = lock();
  const Tables& all = tables();
  if (folder == nullptr || (all.total.empty() && all.problem.empty())) return;
  const auto path = std::filesystem::path(folder) / std::to_string(getpid());
  std::FILE* file = std::fopen(path.c_str(), "w");
  if (file == nullptr) return std::perror(path.c_str());
  record_host_usage();
  std::error_code ignored;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  std::fprintf(file, "program\t0\t%s\n", program.c_str());
  write_table(file, "total", all.total);
  write_table(file, "warm_up", all.warm_up);
  write_table(file, "peak", all.peak);
  write_table(file, "sync", all.sync);
  write_table(file, "launch", all.launch);
  write_table(file, "kernel", all.kernel);
  write_table(file, "problem", all.problem);
  std::fclose(file);
}

}  // namespace mock

/// Returns the current value of a figure in the table "total", for `oasis-bench --count`.
extern "C" double mock_cuda_total(const char* label) {
  const auto held = mock::lock();
  const auto found = mock::tables().total.find(label);
  return found == mock::tables().total.end() ? 0 : found->second;
}

#include "bench/media/part_timer.h"

#include <ATen/Parallel.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <numeric>
#include <string>

#include "bench/measure.h"

namespace oasis::bench {
namespace {

double seconds_on(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / kGiga;
}

std::vector<pid_t> all_threads() {
  std::vector<pid_t> threads;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/task")) {
    threads.push_back(std::stoi(entry.path().filename()));
  }
  return threads;
}

/// Returns the CPU seconds of this thread and of its `at::parallel_for` workers. LibTorch uses the
/// same worker threads on every call.
double team_seconds() {
  std::atomic<double> sum = 0;
  at::parallel_for(0, at::get_num_threads(), 1,
                   [&](std::int64_t, std::int64_t) { sum += thread_seconds(); });
  return sum;
}

}  // namespace

double process_seconds() { return seconds_on(CLOCK_PROCESS_CPUTIME_ID); }
double thread_seconds() { return seconds_on(CLOCK_THREAD_CPUTIME_ID); }

std::vector<pid_t> threads_begun_by(const std::function<void()>& open) {
  const std::vector<pid_t> before = all_threads();
  open();
  std::vector<pid_t> threads = all_threads();
  std::erase_if(threads, [&](pid_t thread) { return std::ranges::count(before, thread) > 0; });
  return threads;
}

double seconds_of(const std::vector<pid_t>& threads) {
  return std::accumulate(threads.begin(), threads.end(), 0.0, [](double sum, pid_t thread) {
    // Builds the clock ID that pthread_getcpuclockid would return. That function needs a pthread_t,
    // and only the kernel's thread ID is known here.
    constexpr int kThreadClock = 6;
    return sum + seconds_on(~thread * 8 | kThreadClock);
  });
}

thread_local PartTimer* PartTimer::innermost = nullptr;

PartTimer::PartTimer(std::atomic<double>& part)
    : part_(part), outer_(innermost), start_(team_seconds()) {
  innermost = this;
}

PartTimer::~PartTimer() {
  const double seconds = team_seconds() - start_;
  part_ += seconds - within_;
  if (outer_ != nullptr) outer_->within_ += seconds;
  innermost = outer_;
}

}  // namespace oasis::bench

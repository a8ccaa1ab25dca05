#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <vector>

/// Attributes the CPU time of a process to parts of its work that run concurrently.
namespace oasis::bench {

/// Return the CPU seconds that this process, or this thread, has used.
double process_seconds();
double thread_seconds();

/// Calls `open`, and returns the IDs of the threads that it started and left running.
std::vector<pid_t> threads_begun_by(const std::function<void()>& open);

/// Returns the total CPU seconds used by `threads`, which must be running in this process.
double seconds_of(const std::vector<pid_t>& threads);

/// Adds the CPU seconds of a scope to `part`, counting this thread and its `at::parallel_for`
/// workers. Time spent under a nested `PartTimer` counts only for the nested timer's part.
class PartTimer {
 public:
  explicit PartTimer(std::atomic<double>& part);
  ~PartTimer();
  PartTimer(const PartTimer&) = delete;
  PartTimer& operator=(const PartTimer&) = delete;

 private:
  static thread_local PartTimer* innermost;

  std::atomic<double>& part_;
  PartTimer* outer_;
  double within_ = 0;  ///< CPU seconds spent under nested timers.
  double start_;
};

}  // namespace oasis::bench

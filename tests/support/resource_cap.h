#pragma once

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <fstream>
#include <limits>
#include <string>

#include "support/error_of.h"

namespace oasis::test {

/// While it exists, the process may use 30 more seconds of CPU time and 1 GiB more address space.
/// Beyond them it ends with SIGXCPU, or allocations fail.
class ResourceCap {
 public:
  ResourceCap() {
    rlim_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages;
    const rlim_t bytes = pages * static_cast<rlim_t>(::sysconf(_SC_PAGESIZE));
    ::getrlimit(RLIMIT_CPU, &cpu_);
    ::getrlimit(RLIMIT_AS, &memory_);
    const auto seconds = static_cast<rlim_t>(std::clock() / CLOCKS_PER_SEC);
    const rlimit cpu{std::min(seconds + 30, cpu_.rlim_cur), cpu_.rlim_max};
    const rlimit memory{std::min(bytes + (rlim_t{1} << 30), memory_.rlim_cur), memory_.rlim_max};
    EXPECT_EQ(::setrlimit(RLIMIT_CPU, &cpu), 0);
    EXPECT_EQ(::setrlimit(RLIMIT_AS, &memory), 0);
  }
  ~ResourceCap() {
    ::setrlimit(RLIMIT_CPU, &cpu_);
    ::setrlimit(RLIMIT_AS, &memory_);
  }
  ResourceCap(const ResourceCap&) = delete;
  ResourceCap& operator=(const ResourceCap&) = delete;

 private:
  rlimit cpu_{};
  rlimit memory_{};
};

/// The message of the `Error` that `action` throws under a `ResourceCap`; empty if it throws none.
template <typename Action>
std::string capped_refusal(const Action& action) {
  const ResourceCap cap;
  return error_of(action);
}

/// Expects that `read(make(10 * count))` takes less than 40 times the CPU time of
/// `read(make(count))`. Linear work takes 10 times, quadratic work 100 times as long.
template <typename Make, typename Read>
void expect_linear_time(std::size_t count, const Make& make, const Read& read) {
  const auto seconds = [&](std::size_t size) {
    const auto input = make(size);
    const ResourceCap cap;
    const std::clock_t start = std::clock();
    read(input);
    return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  };
  constexpr double noise = 0.05;
  const double allowed = 40 * seconds(count) + noise;
  double large = std::numeric_limits<double>::max();
  for (int attempt = 0; attempt < 3 && large >= allowed; ++attempt) large = seconds(10 * count);
  EXPECT_LT(large, allowed);
}

inline std::string repeated(const std::string& text, std::size_t count) {
  std::string result;
  result.reserve(text.size() * count);
  for (std::size_t i = 0; i < count; ++i) result += text;
  return result;
}

}  // namespace oasis::test

#include "core/data_wait.h"

#include <fmt/format.h>

#include <atomic>
#include <chrono>

#include "core/clock.h"

namespace oasis {
namespace {

constexpr auto kNotWaiting = std::chrono::steady_clock::time_point::min();
std::atomic<std::chrono::steady_clock::time_point> data_wait_start = kNotWaiting;

}  // namespace

DataWait::DataWait() { data_wait_start = std::chrono::steady_clock::now(); }

DataWait::~DataWait() { data_wait_start = kNotWaiting; }

std::string DataWait::describe() {
  const auto start = data_wait_start.load();
  const double seconds = start == kNotWaiting ? 0 : seconds_since(start);
  return seconds < 1 ? "" : fmt::format("waiting {:.0f} s for data", seconds);
}

}  // namespace oasis

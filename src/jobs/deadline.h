#pragma once

#include <chrono>
#include <optional>

#include "core/clock.h"

namespace oasis::jobs {

/// When a job has to be finished.
struct Deadline {
  std::optional<double> within = {};  ///< seconds after `start`; none: there is no deadline
  std::chrono::steady_clock::time_point start = std::chrono::steady_clock::now();

  double elapsed() const { return seconds_since(start); }

  /// Whether no more than `seconds` are left.
  bool is_within(double seconds) const { return within && elapsed() + seconds >= *within; }
};

}  // namespace oasis::jobs

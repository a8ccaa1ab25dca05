#pragma once

#include <deque>

namespace oasis {

/// Measures the speed of work over a sliding window. The window grows with the job, from 15 seconds
/// to 10 minutes, and always spans several chunks of work, however long they take.
class RecentSpeed {
 public:
  explicit RecentSpeed(double done) : samples_{{0, done}} {}

  /// Records that `done` units are finished, `seconds` after the previous call. Call it several
  /// times a second: a longer interval means that the process was suspended, and is not counted.
  void tick(double seconds, double done);

  /// Returns units per second. `done` may include an estimate of unfinished work.
  double rate(double done) const;

 private:
  struct Sample {
    double time;
    double done;
  };

  double now_ = 0;
  std::deque<Sample> samples_;  ///< the ticks at which `done` changed
};

}  // namespace oasis

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "eval/metric.h"
#include "eval/metric_failure.h"

namespace oasis::eval {

/// The note of a clip that has no score in `column`. It ends with `reason`.
std::string missing_score_note(const MetricInfo& column, const std::string& reason);

/// Calls the meters of one clip together. A meter that throws is dropped, with a note in the
/// result, and the others continue. Only a signal or a `RegisteredMetricError` ends them all.
class ClipMeters {
 public:
  /// `result` has its name, reference and number of frames, and outlives the meters.
  ClipMeters(const std::vector<Metric>& metrics, ClipResult& result);

  void add(const FramePair& pair);
  std::int64_t backlog() const;
  /// Finishes the meters that need no second pass, and returns whether any others remain.
  bool end_first_pass();
  void add_again(const FramePair& pair);
  void end_second_pass();

  /// The worst outcome of any meter.
  const MetricOutcome& outcome() const { return outcome_; }

 private:
  struct Entry {
    const Metric* metric;
    std::unique_ptr<Meter> meter;
  };

  void for_each(const std::function<void(Entry&)>& step);

  ClipResult& result_;
  std::vector<Entry> entries_;
  MetricOutcome outcome_;
};

}  // namespace oasis::eval

#include "eval/clip_meters.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/interrupt.h"
#include "eval/metric_failure.h"
#include "oasis/core/log.h"

namespace oasis::eval {

std::string missing_score_note(const MetricInfo& column, const std::string& reason) {
  return fmt::format("{} not computed: {}", column.label, reason);
}

ClipMeters::ClipMeters(const std::vector<Metric>& metrics, ClipResult& result) : result_(result) {
  for (const Metric& metric : metrics) {
    if (metric.needs_reference && result.reference.empty()) continue;
    entries_.push_back({&metric, metric.make(result.frames)});
  }
}

void ClipMeters::add(const FramePair& pair) {
  for_each([&](Entry& entry) { entry.meter->add(pair, result_); });
}

std::int64_t ClipMeters::backlog() const {
  std::int64_t frames = 0;
  for (const Entry& entry : entries_) frames = std::max(frames, entry.meter->backlog());
  return frames;
}

bool ClipMeters::end_first_pass() {
  for_each([&](Entry& entry) {
    if (entry.meter->begin_second_pass()) return;
    entry.meter->finish(result_);
    entry.meter.reset();
  });
  return !entries_.empty();
}

void ClipMeters::add_again(const FramePair& pair) {
  for_each([&](Entry& entry) { entry.meter->add_again(pair); });
}

void ClipMeters::end_second_pass() {
  for_each([&](Entry& entry) { entry.meter->finish(result_); });
}

void ClipMeters::for_each(const std::function<void(Entry&)>& step) {
  for (Entry& entry : entries_) {
    throw_if_interrupted();
    try {
      step(entry);
    } catch (const RegisteredMetricError&) {
      throw;
    } catch (const std::exception& thrown) {
      entry.meter.reset();
      const MetricOutcome outcome = classify_failure(thrown);
      const std::vector<MetricInfo>& columns = entry.metric->columns;
      for (const MetricInfo& column : columns) {
        result_.per_frame.erase(column.key);
        result_.scores.erase(column.key);
      }
      result_.notes.push_back(missing_score_note(columns.front(), outcome.reason));
      if (outcome.is_failure()) log::error("{}: {}", result_.name, result_.notes.back());
      if (outcome.kind > outcome_.kind) outcome_ = outcome;
    }
  }
  std::erase_if(entries_, [](const Entry& entry) { return !entry.meter; });
}

}  // namespace oasis::eval

#include "eval/results_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/table.h"
#include "eval/display_text.h"
#include "eval/means.h"
#include "eval/metric.h"
#include "eval/sets/set_results.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

using Row = std::vector<std::string>;

/// Keeps the first column of each label: `ewarp` repeats the metric of the protocol's mode.
std::vector<MetricInfo> distinct_columns(const std::vector<MetricInfo>& columns) {
  std::set<std::string> labels;
  std::vector<MetricInfo> distinct;
  for (const MetricInfo& column : columns) {
    if (labels.insert(column.label).second) distinct.push_back(column);
  }
  return distinct;
}

Row header(const std::string& first, const std::vector<MetricInfo>& columns) {
  Row row = {first};
  for (const auto& metric : columns) {
    row.push_back(metric.label + (metric.higher_is_better ? " +" : " -"));
  }
  return row;
}

Row line(const std::string& name, const std::map<std::string, double>& scores,
         const std::vector<MetricInfo>& columns) {
  Row row = {name};
  for (const auto& metric : columns) {
    const auto score = scores.find(metric.key);
    row.push_back(score == scores.end() ? "-"
                                        : fmt::format("{:.{}f}", score->second, metric.decimals));
  }
  return row;
}

/// A row of means. One that lacks clips of the result says how many it has, and adds to `notes`.
Row mean_line(const std::string& name, const EvaluationResult& result,
              const std::vector<MetricInfo>& columns, const std::string& subject,
              std::string& notes) {
  Row row = line(name, result.means, columns);
  const std::size_t clips = scored_clips(result);
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (!is_partial_mean(result, columns[i].key, clips)) continue;
    const std::int64_t count = result.mean_clips.at(columns[i].key);
    row[i + 1] += fmt::format(" (of {})", count);
    notes += fmt::format("note: {}: the mean of {} covers only {} of {} clips\n", subject,
                         columns[i].label, count, clips);
  }
  return row;
}

std::string published_text(const EvaluationResult& result, const std::vector<MetricInfo>& columns,
                           std::size_t width) {
  if (result.published.empty()) return {};
  std::vector<Row> rows = {header("method", columns)};
  std::string sources, methods;
  for (std::size_t i = 0; i < result.published.size(); ++i) {
    const PublishedRow& row = result.published[i];
    rows.push_back(line(row.method, row.values, columns));
    methods += (methods.empty() ? "" : ", ") + row.method;
    if (i + 1 < result.published.size() && result.published[i + 1].source == row.source) continue;
    sources += fmt::format("{}: {}\n", std::exchange(methods, ""), row.source);
    for (const auto& [key, warning] : row.warnings) {
      sources += fmt::format("  warning, {}: {}\n", key, warning);
    }
  }
  if (result.protocol != "dove") {
    sources +=
        fmt::format("warning: the published results use the protocol dove, but this run uses {}\n",
                    result.protocol);
  }
  return fmt::format("\nPublished, set {}\n{}{}", result.published.front().set,
                     format_table(rows, {.width = width}), sources);
}

/// The metrics that published rows have too, or all of them if there are none.
std::vector<MetricInfo> summary_columns(const std::vector<SetResult>& sets) {
  const std::vector<MetricInfo> measured = measured_metrics(sets);
  std::vector<MetricInfo> published = measured;
  std::erase_if(published, [&](const MetricInfo& metric) {
    return std::ranges::none_of(sets, [&](const SetResult& set) {
      return std::ranges::any_of(set.result.published, [&](const PublishedRow& row) {
        return row.values.contains(metric.key);
      });
    });
  });
  return distinct_columns(published.empty() ? measured : published);
}

/// Whether `line` has had a part in the scores of `result`.
bool is_relevant(const ProtocolLine& line, const EvaluationResult& result) {
  const auto has_reference = [](const ClipResult& clip) { return !clip.reference.empty(); };
  if (line.needs_reference && std::ranges::none_of(result.clips, has_reference)) return false;
  const auto is_affected = [&](const MetricInfo& column) {
    return result.means.contains(column.key) && affects(line, column);
  };
  return line.metrics.empty() || std::ranges::any_of(result.metrics, is_affected) ||
         std::ranges::any_of(result.means, [&](auto& mean) { return line.affects(mean.first); });
}

std::string dover_note(const EvaluationResult& result) {
  return result.means.contains(kDoverNoAntialias) ? fmt::format("note: {}\n", kDoverAdvice) : "";
}

std::string protocol_summary(const EvaluationResult& result) {
  std::string text = fmt::format("Protocol {}\n", result.protocol);
  for (const ProtocolLine& line : protocol_lines(result.settings)) {
    if (is_relevant(line, result)) text += fmt::format("  {}\n", display_text(line.text()));
  }
  for (const auto& choice : result.deviations) {
    text += fmt::format("deviation from the protocol: {}\n", display_text(choice));
  }
  return text;
}

/// What a reader must know before comparing a set's means with the published ones.
std::string summary_remarks(const SetResult& set) {
  const EvaluationResult& result = set.result;
  std::string text;
  if (scored_clips(result) < result.clips.size()) {
    text += fmt::format("warning: {}: only {} of {} clips were scored\n", set.name,
                        scored_clips(result), result.clips.size());
  }
  if (!result.published.empty() && !follows_published_protocol(result)) {
    text +=
        fmt::format("warning: {}: this run deviates from the published protocol, dove\n", set.name);
  }
  for (const auto& note : set.notes) text += fmt::format("note: {}: {}\n", set.name, note);
  return text;
}

}  // namespace

std::vector<MetricInfo> filled_columns(const EvaluationResult& result) {
  auto columns = result.metrics;
  std::erase_if(columns, [&](const auto& metric) { return !result.means.contains(metric.key); });
  return distinct_columns(columns);
}

std::string differences_table(const std::vector<PairedDifference>& differences, const char* unit,
                              std::size_t width) {
  std::vector<Row> rows = {{"metric", "method", "difference", "95% interval", "wins"}};
  for (const auto& row : differences) {
    rows.push_back(
        {row.metric, row.method, fmt::format("{:+.4f}", row.mean),
         row.clips > 1 ? fmt::format("{:+.4f} to {:+.4f}", row.low, row.high) : "-",
         fmt::format("on {} of {} {}{}", row.wins, row.clips, unit, row.clips == 1 ? "" : "s")});
  }
  // If the table is split, each block must name the method too.
  return format_table(rows, {.width = width, .labels = width == 0 ? 1U : 2U});
}

std::string comparison_notes(const Comparison& comparison, const std::string& prefix) {
  std::string text;
  for (const auto& note : comparison.notes) text += fmt::format("note: {}{}\n", prefix, note);
  // A warning about the test set is the same for all methods.
  std::set<std::string> said(comparison.notes.begin(), comparison.notes.end());
  for (const auto& method : comparison.methods) {
    for (const auto& note : method.warnings) {
      if (said.insert(note).second)
        text += fmt::format("note: {}{}: {}\n", prefix, method.method, note);
    }
  }
  return text;
}

std::string to_text(const std::vector<SetResult>& sets, std::size_t width) {
  const std::vector<MetricInfo> columns = summary_columns(sets);
  std::vector<Row> rows;
  const auto add = [&rows](const std::string& name, Row row) {
    row.insert(row.begin(), name);
    rows.push_back(std::move(row));
  };
  add("set", header("method", columns));
  std::string remarks = sets.empty() ? "" : dover_note(sets.front().result);
  for (const SetResult& set : sets) {
    add(set.name,
        mean_line(set.result.method + " (this run)", set.result, columns, set.name, remarks));
    for (const PublishedRow& published : set.result.published) {
      add(set.name, line(published.method, published.values, columns));
    }
    remarks += summary_remarks(set);
  }
  return fmt::format("Summary {}{}{}", kDirections, remarks,
                     format_table(rows, {.width = width, .labels = 2}));
}

std::string to_text(const EvaluationResult& result, std::size_t width) {
  const auto columns = filled_columns(result);
  std::vector<Row> rows = {header(result.method, columns)};
  std::string remarks = dover_note(result);
  for (const auto& clip : result.clips) {
    if (clip.error.empty()) {
      rows.push_back(line(clip.name, clip.scores, columns));
    } else {
      remarks += fmt::format("failed: {}: {}\n", clip.name, clip.error);
    }
    for (const auto& note : clip.notes) remarks += fmt::format("note: {}: {}\n", clip.name, note);
  }
  rows.push_back(mean_line(fmt::format("mean of {}", rows.size() - 1), result, columns,
                           result.method, remarks));
  for (const auto& metric : omitted_metrics(result)) {
    if (metric.can_be_installed) continue;  // `evaluate` has warned of these
    remarks += fmt::format("{}: not computed: {}\n", metric.key, metric.reason);
  }
  return fmt::format("{}{}{}\nScores {}{}", protocol_summary(result), remarks,
                     published_text(result, columns, width), kDirections,
                     format_table(rows, {.width = width}));
}

std::string to_text(const Comparison& comparison, std::size_t width) {
  const auto& first = comparison.methods.front();
  const auto columns = filled_columns(first);
  std::vector<Row> means = {header("method", columns)};
  for (const auto& method : comparison.methods) {
    means.push_back(line(method.method, method.means, columns));
  }
  // The means of all methods cover the same clips.
  Row counts = {"clips"};
  std::size_t clips = 0;
  for (const auto& method : comparison.methods) clips = std::max(clips, method.clips.size());
  bool partial = false;
  for (const MetricInfo& metric : columns) {
    partial = partial || is_partial_mean(first, metric.key, clips);
    const auto count = first.mean_clips.find(metric.key);
    counts.push_back(count == first.mean_clips.end() ? "-" : std::to_string(count->second));
  }
  if (partial) means.push_back(std::move(counts));
  std::string text = first.published.empty() ? "" : published_text(first, columns, width) + "\n";
  text += fmt::format("{}{}\nAgainst {}\n{}", format_table(means, {.width = width}), kDirections,
                      first.method, differences_table(comparison.differences, "clip", width));
  return text + comparison_notes(comparison, "");
}

std::string to_text(const EvaluationResult& result) { return to_text(result, 0); }
std::string to_text(const Comparison& comparison) { return to_text(comparison, 0); }

}  // namespace oasis::eval

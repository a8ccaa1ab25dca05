#include "eval/results_csv.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <regex>
#include <string>

#include "core/files/utf8_name.h"
#include "eval/means.h"
#include "eval/sets/set_results.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

// Returns a comma followed by the score, or only the comma if there is no score.
std::string score_field(const std::map<std::string, double>& scores, const std::string& metric) {
  const auto found = scores.find(metric);
  return found == scores.end() ? "," : fmt::format(",{}", found->second);
}

std::string score_fields(const std::map<std::string, double>& scores,
                         const std::vector<MetricInfo>& metrics) {
  std::string text;
  for (const auto& metric : metrics) text += score_field(scores, metric.key);
  return text;
}

std::string count_headings(const std::vector<MetricInfo>& metrics) {
  std::string text;
  for (const auto& metric : metrics) text += "," + csv_field(metric.key + "_clips");
  return text;
}

// The number of clips behind each mean.
std::string count_fields(const EvaluationResult& result, const std::vector<MetricInfo>& metrics) {
  return score_fields({result.mean_clips.begin(), result.mean_clips.end()}, metrics);
}

}  // namespace

std::string csv_field(const std::string& text) {
  static const std::regex number(R"([-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?)");
  const bool formula =
      !text.empty() && std::string("=+-@\t\r\n").find(text[0]) != std::string::npos;
  std::string plain = utf8_name(formula && !std::regex_match(text, number) ? "'" + text : text);
  if (plain.find_first_of(",\"\r\n") == std::string::npos) return plain;
  std::string quoted;
  for (const char c : plain) quoted += c == '"' ? "\"\"" : std::string(1, c);
  return fmt::format("\"{}\"", quoted);
}

std::string to_csv(const EvaluationResult& result) {
  std::vector<MetricInfo> partial = result.metrics;
  std::erase_if(partial, [&](const MetricInfo& metric) {
    return !is_partial_mean(result, metric.key, result.clips.size());
  });
  std::string text = "clip,frames,width,height";
  for (const auto& metric : result.metrics) text += "," + csv_field(metric.key);
  text += ",notes,error" + count_headings(partial) + "\n";
  for (const auto& clip : result.clips) {
    text += csv_field(clip.name);
    text +=
        clip.error.empty() ? fmt::format(",{},{},{}", clip.frames, clip.width, clip.height) : ",,,";
    text += score_fields(clip.scores, result.metrics);
    text += fmt::format(",{},{}{}\n", csv_field(fmt::format("{}", fmt::join(clip.notes, "; "))),
                        csv_field(clip.error), std::string(partial.size(), ','));
  }
  return fmt::format("{}mean,,,{},,{}\n", text, score_fields(result.means, result.metrics),
                     count_fields(result, partial));
}

std::string to_csv(const std::vector<SetResult>& sets) {
  const std::vector<MetricInfo> metrics = measured_metrics(sets);
  std::vector<MetricInfo> partial = metrics;
  std::erase_if(partial, [&](const MetricInfo& metric) {
    return std::ranges::none_of(sets, [&](const SetResult& set) {
      return is_partial_mean(set.result, metric.key, scored_clips(set.result));
    });
  });
  std::string text = "set,method,clips";
  for (const auto& metric : metrics) text += "," + csv_field(metric.key);
  text += ",source" + count_headings(partial) + "\n";
  for (const SetResult& set : sets) {
    text += fmt::format("{},{},{}{},{}\n", csv_field(set.name), csv_field(set.result.method),
                        scored_clips(set.result), score_fields(set.result.means, metrics),
                        count_fields(set.result, partial));
    for (const PublishedRow& row : set.result.published) {
      text += fmt::format("{},{},{},{}{}\n", csv_field(set.name), csv_field(row.method),
                          score_fields(row.values, metrics), csv_field(row.source),
                          std::string(partial.size(), ','));
    }
  }
  return text;
}

std::string comparison_csv_rows(const Comparison& comparison, const std::string& suffix) {
  std::string text;
  for (const auto& metric : comparison.methods.front().metrics) {
    for (const auto& method : comparison.methods) {
      if (!method.means.contains(metric.key)) continue;
      text += csv_field(metric.key) + "," + csv_field(method.method) +
              score_field(method.means, metric.key);
      std::string difference = ",,,,,";
      for (const auto& row : comparison.differences) {
        if (row.metric != metric.key || row.method != method.method) continue;
        const std::string bounds = row.clips > 1 ? fmt::format("{},{}", row.low, row.high) : ",";
        difference = fmt::format(",{},{},{},{}", row.mean, bounds, row.wins, row.clips);
      }
      text += fmt::format("{}{}{}\n", difference, count_fields(method, {metric}), suffix);
    }
  }
  return text;
}

std::string to_csv(const Comparison& comparison) {
  return fmt::format("{}\n{}", kComparisonCsvHeader, comparison_csv_rows(comparison, ""));
}

}  // namespace oasis::eval

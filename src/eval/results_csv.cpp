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

// Escapes `text` as a CSV field (RFC 4180). Text that a spreadsheet would run as a formula is
// prefixed with an apostrophe.
std::string field(const std::string& text) {
  static const std::regex number(R"([-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?)");
  const bool formula =
      !text.empty() && std::string("=+-@\t\r\n").find(text[0]) != std::string::npos;
  std::string plain = utf8_name(formula && !std::regex_match(text, number) ? "'" + text : text);
  if (plain.find_first_of(",\"\r\n") == std::string::npos) return plain;
  std::string quoted;
  for (const char c : plain) quoted += c == '"' ? "\"\"" : std::string(1, c);
  return fmt::format("\"{}\"", quoted);
}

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
  for (const auto& metric : metrics) text += "," + field(metric.key + "_clips");
  return text;
}

// The number of clips behind each mean.
std::string count_fields(const EvaluationResult& result, const std::vector<MetricInfo>& metrics) {
  return score_fields({result.mean_clips.begin(), result.mean_clips.end()}, metrics);
}

}  // namespace

std::string to_csv(const EvaluationResult& result) {
  std::vector<MetricInfo> partial = result.metrics;
  std::erase_if(partial, [&](const MetricInfo& metric) {
    return !is_partial_mean(result, metric.key, result.clips.size());
  });
  std::string text = "clip,frames,width,height";
  for (const auto& metric : result.metrics) text += "," + field(metric.key);
  text += ",notes,error" + count_headings(partial) + "\n";
  for (const auto& clip : result.clips) {
    text += field(clip.name);
    text +=
        clip.error.empty() ? fmt::format(",{},{},{}", clip.frames, clip.width, clip.height) : ",,,";
    text += score_fields(clip.scores, result.metrics);
    text += fmt::format(",{},{}{}\n", field(fmt::format("{}", fmt::join(clip.notes, "; "))),
                        field(clip.error), std::string(partial.size(), ','));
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
  for (const auto& metric : metrics) text += "," + field(metric.key);
  text += ",source" + count_headings(partial) + "\n";
  for (const SetResult& set : sets) {
    text += fmt::format("{},{},{}{},{}\n", field(set.name), field(set.result.method),
                        scored_clips(set.result), score_fields(set.result.means, metrics),
                        count_fields(set.result, partial));
    for (const PublishedRow& row : set.result.published) {
      text += fmt::format("{},{},{},{}{}\n", field(set.name), field(row.method),
                          score_fields(row.values, metrics), field(row.source),
                          std::string(partial.size(), ','));
    }
  }
  return text;
}

std::string to_csv(const Comparison& comparison) {
  std::string text = "metric,method,mean,mean_difference,low,high,wins,clips,mean_clips\n";
  for (const auto& metric : comparison.methods.front().metrics) {
    for (const auto& method : comparison.methods) {
      if (!method.means.contains(metric.key)) continue;
      text +=
          field(metric.key) + "," + field(method.method) + score_field(method.means, metric.key);
      std::string difference = ",,,,,";
      for (const auto& row : comparison.differences) {
        if (row.metric != metric.key || row.method != method.method) continue;
        const std::string bounds = row.clips > 1 ? fmt::format("{},{}", row.low, row.high) : ",";
        difference = fmt::format(",{},{},{},{}", row.mean, bounds, row.wins, row.clips);
      }
      text += difference + count_fields(method, {metric}) + "\n";
    }
  }
  return text;
}

}  // namespace oasis::eval

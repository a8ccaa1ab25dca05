#include "eval/bars.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "config/config_node.h"
#include "config/description.h"
#include "core/files/folder_search.h"
#include "core/files/json_file.h"
#include "core/files/utf8_name.h"
#include "eval/comparison.h"
#include "oasis/core/error.h"
#include "oasis/eval/protocol.h"
#include "oasis/eval/results_file.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

/// Lists the result files in `folder`, one per variant of a set.
std::vector<fs::path> variant_files(const fs::path& folder) {
  std::vector<fs::path> files = read_folder(folder).files;
  std::erase_if(files, [](const fs::path& file) { return file.extension() != ".json"; });
  if (files.empty()) {
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: contains no oasis-eval results (*.json)", folder.string()));
  }
  return files;
}

/// Merges result files by averaging each clip's scores. A score that is not in `count` of them is
/// dropped, because a mean over fewer variants is not comparable.
EvaluationResult mean_over_variants(const std::vector<fs::path>& files, std::size_t count) {
  std::vector<EvaluationResult> variants;
  variants.reserve(files.size());
  for (const fs::path& file : files) variants.push_back(read_results(file));
  match_single_clips(variants);
  EvaluationResult all = variants.front();
  // Keyed by clip, then metric.
  std::map<std::string, std::map<std::string, std::vector<double>>> scores;
  for (const EvaluationResult& variant : variants) {
    for (const ClipResult& clip : variant.clips) {
      for (const auto& [key, score] : clip.scores) scores[clip.name][key].push_back(score);
      if (std::ranges::count(all.clips, clip.name, &ClipResult::name) == 0) {
        all.clips.push_back(clip);
      }
    }
  }
  std::map<std::string, std::vector<double>> means;
  for (ClipResult& clip : all.clips) {
    clip.scores.clear();
    for (const auto& [key, values] : scores[clip.name]) {
      if (values.size() < count) continue;
      clip.scores[key] = mean_score(values, -1);
      means[key].push_back(clip.scores[key]);
    }
    if (clip.scores.empty() && clip.error.empty()) clip.error = "not scored in every variant";
  }
  all.means.clear();
  for (const auto& [key, values] : means) all.means[key] = mean_score(values, -1);
  return all;
}

/// Defines the value that is compared with a bar (a pass threshold). It is computed from the set's
/// mean scores or, with `every_clip`, from the worst clip. `better` is 1 if a higher score is
/// better, otherwise -1.
struct BarRule {
  const char* words;
  bool every_clip;
  bool at_least;
  double (*value)(double base, double method, double better);
};

double lead(double base, double method, double better) { return better * (method - base); }

const config::Words<BarRule> kBarRules = {
    {"gain", {"better by at least {}", false, true, lead}},
    {"every_clip", {"better on every clip", true, true, lead}},
    {"ratio",
     {"at most x{}", false, false,
      [](double base, double method, double) { return method / base; }}},
    {"excess",
     {"at most {} above, every clip", true, false,
      [](double base, double method, double) { return method - base; }}},
    {"limit", {"at most {}, every clip", true, false, [](double, double method, double) {
                 return method;
               }}}};

/// Returns the value that `rule` compares with its bar, or NaN if either side lacks a clip or its
/// score for `metric`.
double measure_bar(const BarRule& rule, const std::string& metric, const EvaluationResult& base,
                   const EvaluationResult& method) {
  const auto info = std::ranges::find(base.metrics, metric, &MetricInfo::key);
  const double better = info != base.metrics.end() && info->higher_is_better ? 1 : -1;
  if (base.clips.size() != method.clips.size()) return std::numeric_limits<double>::quiet_NaN();
  std::vector<double> values;
  for (const ClipResult& clip : method.clips) {
    const auto same = std::ranges::find(base.clips, clip.name, &ClipResult::name);
    if (same == base.clips.end() || !same->scores.contains(metric) ||
        !clip.scores.contains(metric)) {
      return std::numeric_limits<double>::quiet_NaN();
    }
    values.push_back(rule.value(same->scores.at(metric), clip.scores.at(metric), better));
    if (rule.every_clip && std::isnan(values.back())) return values.back();
  }
  if (values.empty()) return std::numeric_limits<double>::quiet_NaN();
  if (!rule.every_clip) return rule.value(base.means.at(metric), method.means.at(metric), better);
  return rule.at_least ? std::ranges::min(values) : std::ranges::max(values);
}

/// Checks one bar. Returns the bar, the measured value and the verdict as JSON, and appends them to
/// the current row of `table`.
Json judge_bar(const config::ConfigNode& bar, const EvaluationResult& base,
               const EvaluationResult& method, std::string& table) {
  const std::string metric = bar.text("metric"), name = bar.text("rule");
  const BarRule rule = bar.choice("rule", kBarRules);
  const double value = measure_bar(rule, metric, base, method);
  const auto meets = [&](double wanted) {
    return rule.at_least ? value >= wanted : value <= wanted;
  };
  Json json = {{"metric", metric}, {"rule", name}};
  if (name != "every_clip") json["bar"] = bar.number("bar");
  json["measured"] = std::isnan(value) ? Json() : Json(value);
  json["passed"] = name == "every_clip" ? value > 0 : meets(bar.number("bar"));
  if (bar.has("goal")) {
    json["goal"] = bar.number("goal");
    json["reaches_goal"] = meets(bar.number("goal"));
  }
  bar.reject_unknown();
  table += fmt::format("{} | {} | {:.4f} | {} |\n", metric,
                       fmt::format(fmt::runtime(rule.words), json.value("bar", 0.0)), value,
                       !json.at("passed").get<bool>()      ? "**no**"
                       : json.value("reaches_goal", false) ? "yes, and the goal"
                                                           : "yes");
  return json;
}

/// Checks all bars for one method against the baseline, and appends the Markdown report to `text`.
Json judge_method(const config::ConfigNode& file, const fs::path& base, const fs::path& method,
                  std::string& text) {
  Json unmeasured = Json::array(), sets = Json::array();
  bool passed = true;
  std::string table = "| LQ | metric | bar | measured | met |\n|---|---|---|---|---|\n",
              comparisons;
  for (const auto& set : file.items("sets")) {
    const std::string name = set.text("name"), about = config::read_description(set, "about");
    const auto demands = set.items("bars");
    if (!fs::exists(method / name)) {
      unmeasured.push_back(name);
      passed = false;
      table += fmt::format("| {} | | | not measured | **no** |\n", name);
      continue;
    }
    const auto base_files = variant_files(base / name), files = variant_files(method / name);
    const std::size_t variants = std::max(base_files.size(), files.size());
    std::vector<EvaluationResult> both = {mean_over_variants(base_files, variants),
                                          mean_over_variants(files, variants)};
    match_single_clips(both);
    Json bars = Json::array();
    for (const auto& demand : demands) {
      table += fmt::format("| {} | ", name);
      bars.push_back(judge_bar(demand, both[0], both[1], table));
      passed = passed && bars.back().at("passed").get<bool>();
    }
    Comparison comparison = compare(std::move(both));
    if (base_files.size() != files.size()) {
      comparison.notes.push_back(fmt::format("the baseline has {} variants, but the method has {}",
                                             base_files.size(), files.size()));
    }
    comparisons += fmt::format("\n## {}: {}\n```\n{}```\n", name, about, to_text(comparison));
    sets.push_back({{"name", name},
                    {"about", about},
                    {"bars", bars},
                    {"comparison", parse_json<Json>(to_json(comparison), name)}});
  }
  text += fmt::format("# {}: {}\n{}\n{}\n{}", file.text("name"), method.filename().string(), table,
                      passed ? "Every bar is met." : "Not every bar is met.", comparisons);
  return {{"format", "oasis-eval bars 1"},
          {"name", file.text("name")},
          {"method", utf8_name(method.filename().string())},
          {"passed", passed},
          {"unmeasured", unmeasured},
          {"sets", sets}};
}

}  // namespace

BarsReport judge_bars(const fs::path& bars, const fs::path& base,
                      const std::vector<fs::path>& methods) {
  const auto file = config::ConfigNode::load(bars);
  BarsReport report;
  Json all = Json::array();
  for (const fs::path& method : methods) {
    all.push_back(judge_method(file, base, method, report.text));
  }
  report.json = (all.size() == 1 ? all.front() : all).dump(1) + "\n";
  return report;
}

}  // namespace oasis::eval

#include "eval/metric.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <set>
#include <sstream>
#include <utility>

#include "config/config_node.h"
#include "config/words.h"
#include "eval/registered_metric.h"
#include "oasis/core/error.h"

namespace oasis::eval {

// What describes the metrics, each defined in a file of eval/metrics/.
using DescribeMetric = Metric(const std::string& name, const Protocol& protocol);
DescribeMetric psnr_metric, ssim_metric, lpips_metric, dists_metric, clip_iqa_metric, dover_metric,
    ewarp_metric, luma_pulse_metric, colour_drift_metric, colour_shift_metric, edges_metric;

namespace {

constexpr std::pair<const char*, DescribeMetric*> kMetrics[] = {
    {"psnr_rgb", psnr_metric},
    {"psnr_y", psnr_metric},
    {"psnr_y_centred", psnr_metric},
    {"ssim_rgb", ssim_metric},
    {"ssim_y", ssim_metric},
    {"lpips", lpips_metric},
    {"lpips_vgg", lpips_metric},
    {"dists", dists_metric},
    {"clipiqa", clip_iqa_metric},
    {"dover", dover_metric},
    {"ewarp", ewarp_metric},
    {"ewarp_evalcrafter", ewarp_metric},
    {"ewarp_evalcrafter_255", ewarp_metric},
    {"ewarp_lai", ewarp_metric},
    {"ewarp_clean", ewarp_metric},
    {"luma_pulse", luma_pulse_metric},
    {"colour_drift", colour_drift_metric},
    {"delta_e_16", colour_shift_metric},
    {"edges", edges_metric},
};

class FrameMeter : public Meter {
 public:
  FrameMeter(std::string key, std::function<double(const FramePair&)> score)
      : key_(std::move(key)), score_(std::move(score)) {}

  void add(const FramePair& pair, ClipResult& result) override {
    result.per_frame[key_].push_back(score_(pair));
  }
  void finish(ClipResult& result) override {
    std::vector<double> scores = result.per_frame[key_];
    const std::size_t flat = std::erase_if(
        scores, [this](double score) { return std::isnan(score) && key_.starts_with(kIqaPrefix); });
    if (!scores.empty()) result.scores[key_] = mean_score(scores, -1);
    if (flat == 0) return;
    result.notes.push_back(
        fmt::format("{} cannot score {} of {} frames, which are flat (such as black); {}", key_,
                    flat, flat + scores.size(),
                    scores.empty() ? "the clip has no score" : "the mean leaves them out"));
  }

 private:
  std::string key_;
  std::function<double(const FramePair&)> score_;
};

std::string without_alias(const std::string& word) {
  if (word == "psnr") return "psnr_rgb";
  if (word == "e_warp" || word == "e*_warp") return "ewarp";
  return word == "ssim" ? "ssim_y" : word;
}

}  // namespace

MakeMeter mean_over_frames(const std::string& key,
                           const std::function<double(const FramePair&)>& score) {
  return [=](std::int64_t) { return std::make_unique<FrameMeter>(key, score); };
}

std::vector<Metric> all_metrics(const Protocol& protocol) {
  std::vector<Metric> metrics;
  for (const auto& [name, describe] : kMetrics) {
    metrics.push_back(describe(name, protocol));
    metrics.back().name = name;
  }
  return metrics;
}

Metric metric_named(const std::string& name, const Protocol& protocol) {
  if (name.starts_with(kIqaPrefix)) {
    Metric external;
    external.name = name;
    return external;
  }
  if (name == kEwarpByDis) {
    Protocol with_dis = protocol;
    with_dis.ewarp_dis = true;
    return metric_named("ewarp", with_dis);
  }
  for (Metric& metric : all_metrics(protocol)) {
    if (metric.name == name) return std::move(metric);
  }
  return registered_metric(name, protocol);
}

std::vector<std::string> weights_of(const std::vector<std::string>& names,
                                    const Protocol& protocol) {
  std::set<std::string> entries;
  for (const std::string& name : names) {
    const Metric metric = metric_named(name, protocol);
    for (const WeightFile& file : metric.files) entries.insert(file.entry);
  }
  return {entries.begin(), entries.end()};
}

std::vector<std::string> known_metrics() {
  std::vector<std::string> names;
  for (const auto& [name, describe] : kMetrics) names.emplace_back(name);
  return names;
}

bool is_builtin_name(const std::string& name) {
  std::set<std::string> names = {"all", kEwarpByDis, kDoverNoAntialias};
  for (const Metric& metric : all_metrics({})) {
    names.insert(metric.name);
    for (const MetricInfo& column : metric.columns) {
      names.insert({column.key, config::small_letters(column.label)});
    }
  }
  return names.contains(without_alias(name));
}

bool affects(const ProtocolLine& line, const MetricInfo& column) {
  // A registered metric gets the same frames as those of IQA-PyTorch, whatever its name is.
  return line.affects(column.is_registered ? std::string(kIqaPrefix) : column.key);
}

std::vector<std::string> select_metrics(const std::string& list, const std::string& option,
                                        const std::vector<std::string>& stored) {
  std::vector<std::string> known = known_metrics();
  for (const std::string& name : registered_metrics()) known.push_back(name);
  for (const std::string& name : stored) {
    if (std::ranges::count(known, name) == 0) known.push_back(name);
  }
  if (config::small_letters(list) == "all") return known;
  std::set<std::string> wanted;
  std::istringstream words(list);
  for (std::string word; std::getline(words, word, ',');) {
    word = without_alias(config::small_letters(word));
    if (!word.starts_with(kIqaPrefix) &&
        std::find(known.begin(), known.end(), word) == known.end()) {
      const std::string near = config::nearest_name(word, known);
      throw Error(ExitCode::usage,
                  fmt::format("{}: unknown metric \"{}\"{}; choose from {}, or iqa:NAME for "
                              "a metric of IQA-PyTorch. A metric of your own needs the script or "
                              "program that registers it",
                              option, word, near.empty() ? "" : "; did you mean " + near + "?",
                              fmt::join(known, ", ")));
    }
    wanted.insert(word);
  }
  std::vector<std::string> selected;
  for (const Metric& metric : all_metrics({})) {
    if (list.empty() && metric.usual) selected.push_back(metric.name);
  }
  for (const std::string& name : known) {
    if (wanted.contains(name)) selected.push_back(name);
  }
  for (const std::string& name : wanted) {
    if (name.starts_with(kIqaPrefix)) selected.push_back(name);
  }
  if (selected.empty()) throw Error(ExitCode::usage, option + ": the list is empty");
  return selected;
}

}  // namespace oasis::eval

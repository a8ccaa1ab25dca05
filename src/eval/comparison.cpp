#include "eval/comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <filesystem>
#include <limits>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "core/files/utf8_name.h"
#include "oasis/core/error.h"
#include "oasis/eval/protocol.h"

namespace oasis::eval {
namespace {

using ClipsByName = std::map<std::string, const ClipResult*>;

/// Keeps ten of the notes from index `first` on, and counts the rest as more `what`.
void limit_notes(std::vector<std::string>& notes, std::size_t first, const std::string& what) {
  const std::size_t end = first + 10;
  if (notes.size() <= end + 1) return;
  notes[end] = fmt::format("and {} more {}", notes.size() - end, what);
  notes.resize(end + 1);
}

ClipsByName good_clips(const EvaluationResult& method) {
  ClipsByName clips;
  for (const auto& clip : method.clips) {
    if (clip.error.empty()) clips[clip.name] = &clip;
  }
  return clips;
}

void note_other_frames(const EvaluationResult& first, const EvaluationResult& method,
                       std::vector<std::string>& notes) {
  const auto extent = [](const ClipResult* clip) {
    return fmt::format("{} frames of {}x{}", clip->frames, clip->width, clip->height);
  };
  const ClipsByName baseline = good_clips(first);
  std::vector<std::string> clips;
  for (const auto& [name, clip] : good_clips(method)) {
    if (!baseline.contains(name) || extent(clip) == extent(baseline.at(name))) continue;
    clips.push_back(
        fmt::format("{}: {} against {}", name, extent(clip), extent(baseline.at(name))));
  }
  if (!clips.empty()) {
    notes.push_back(fmt::format(
        "{} and {} were scored on different frames or crops, which are not comparable ({}{})",
        method.method, first.method, clips.front(),
        clips.size() > 1 ? fmt::format("; {} clips in all", clips.size()) : ""));
  }
  if (method.deviations == first.deviations || method.protocol_text != first.protocol_text) return;
  notes.push_back(fmt::format("{} and {} were scored with different options: [{}] against [{}]",
                              method.method, first.method, fmt::join(method.deviations, "; "),
                              fmt::join(first.deviations, "; ")));
}

// Clips that some methods lack are named; so are differing protocols.
std::vector<std::string> notes_on(const std::vector<EvaluationResult>& methods) {
  std::vector<std::string> notes;
  std::set<std::string> names;
  for (const auto& method : methods) {
    for (const auto& [name, clip] : good_clips(method)) names.insert(name);
  }
  for (const auto& method : methods) {
    const auto clips = good_clips(method);
    const std::size_t first = notes.size();
    for (const auto& name : names) {
      if (!clips.contains(name)) notes.push_back(fmt::format("{} has no {}", method.method, name));
    }
    limit_notes(notes, first, fmt::format("clips that {} lacks", method.method));
    note_other_frames(methods.front(), method, notes);
    if (method.protocol_text != methods.front().protocol_text) {
      notes.push_back(fmt::format(
          "{} was evaluated with a different protocol from {}: the scores are not comparable",
          method.method, methods.front().method));
    }
  }
  return notes;
}

bool has_score(const EvaluationResult& method, const std::string& metric) {
  return std::ranges::any_of(
      good_clips(method), [&](const auto& entry) { return entry.second->scores.contains(metric); });
}

// Metrics that one method at least lacks, with what it said of them, go to `notes`.
void note_metrics(const std::vector<EvaluationResult>& methods, std::vector<std::string>& notes) {
  std::vector<std::string> metrics;
  const auto add = [&](const std::string& metric) {
    if (std::ranges::find(metrics, metric) == metrics.end()) metrics.push_back(metric);
  };
  for (const auto& method : methods) {
    for (const auto& metric : method.metrics) add(metric.key);
    for (const auto& metric : method.missing) add(metric.key);
  }
  for (const std::string& metric : metrics) {
    std::string lacking;
    for (const auto& method : methods) {
      if (has_score(method, metric)) continue;
      lacking +=
          fmt::format("{}{} has no scores for it", lacking.empty() ? "" : ", ", method.method);
      for (const auto& missing : method.missing) {
        if (missing.key == metric) lacking += fmt::format(" ({})", missing.reason);
      }
    }
    if (!lacking.empty()) notes.push_back(fmt::format("{} is omitted: {}", metric, lacking));
  }
}

/// Names the clips with an infinite PSNR, which the differences leave out.
void note_infinite_scores(const std::vector<EvaluationResult>& methods,
                          std::vector<std::string>& notes) {
  for (const auto& method : methods) {
    const std::size_t first = notes.size();
    for (const auto& [name, clip] : good_clips(method)) {
      for (const auto& [key, score] : clip->scores) {
        if (!std::isinf(score)) continue;
        notes.push_back(fmt::format(
            "{} of {} is infinite for {}, which has frames that equal the reference, such as black "
            "ones: the difference leaves this clip out",
            key, method.method, name));
      }
    }
    limit_notes(notes, first, "infinite scores of " + method.method);
  }
}

// `compared` becomes true if a clip has a score by both, finite or not.
PairedDifference paired_difference(const MetricInfo& metric, const EvaluationResult& first,
                                   const EvaluationResult& method, bool& compared) {
  std::vector<double> differences;
  std::int64_t wins = 0;
  const auto others = good_clips(method);
  for (const auto& [name, clip] : good_clips(first)) {
    const auto other = others.find(name);
    if (other == others.end()) continue;
    const auto before = clip->scores.find(metric.key);
    const auto after = other->second->scores.find(metric.key);
    if (before == clip->scores.end() || after == other->second->scores.end()) continue;
    compared = true;
    const double difference = after->second - before->second;
    if (!std::isfinite(difference)) continue;
    differences.push_back(difference);
    if (metric.higher_is_better ? difference > 0 : difference < 0) ++wins;
  }
  const auto [mean, low, high] = bootstrap_mean(differences);
  const auto clips = static_cast<std::int64_t>(differences.size());
  return {metric.key, method.method, mean, low, high, wins, clips};
}

/// Results may have been written in another working directory or on another machine. Where a path
/// leads nowhere, only the file names can be compared.
bool may_be_same_reference(const std::filesystem::path& a, const std::filesystem::path& b) {
  std::error_code error;
  if (std::filesystem::exists(a, error) && std::filesystem::exists(b, error)) {
    return std::filesystem::equivalent(a, b, error);
  }
  return (a / "").parent_path().filename() == (b / "").parent_path().filename();
}

}  // namespace

void match_single_clips(std::vector<EvaluationResult>& methods) {
  for (EvaluationResult& method : methods) {
    if (method.clips.size() != 1 || method.clips.front().output.empty()) continue;
    ClipResult& single = method.clips.front();
    // A method with several clips keeps its names, so its match has priority.
    const ClipResult* match = nullptr;
    for (const EvaluationResult& other : methods) {
      const auto is_same = [&](const ClipResult& clip) {
        return may_be_same_reference(clip.reference, single.reference);
      };
      if (std::ranges::count_if(other.clips, is_same) != 1) continue;
      if (match == nullptr || other.clips.size() > 1) {
        match = &*std::ranges::find_if(other.clips, is_same);
      }
    }
    if (match != nullptr) single.name = match->name;
  }
}

void name_methods_apart(std::vector<EvaluationResult>& methods,
                        const std::vector<std::filesystem::path>& paths) {
  std::map<std::string, std::vector<std::size_t>> by_name;
  std::vector<std::deque<std::string>> parts;
  for (std::size_t i = 0; i < methods.size(); ++i) {
    by_name[methods[i].method].push_back(i);
    parts.emplace_back(paths[i].begin(), paths[i].end());
  }
  for (const auto& entry : by_name) {
    const std::vector<std::size_t>& group = entry.second;
    const auto all = [&](const auto& holds) {
      return std::ranges::all_of(group, [&](auto i) { return holds(parts[i], parts[group[0]]); });
    };
    if (all(std::equal_to())) continue;
    while (all([](auto& a, auto& b) { return a.size() > 1 && a.front() == b.front(); })) {
      for (const std::size_t i : group) parts[i].pop_front();
    }
    while (all([](auto& a, auto& b) { return a.size() > 1 && a.back() == b.back(); })) {
      for (const std::size_t i : group) parts[i].pop_back();
    }
    for (const std::size_t i : group) {
      methods[i].method = utf8_name(fmt::format("{}", fmt::join(parts[i], "/")));
    }
  }
}

Interval bootstrap_mean(const std::vector<double>& values, std::int64_t resamples) {
  if (values.empty()) {
    const double none = std::numeric_limits<double>::quiet_NaN();
    return {none, none, none};
  }
  std::mt19937 generator;
  std::vector<double> means(static_cast<std::size_t>(resamples));
  for (double& mean : means) {
    std::vector<double> drawn;
    while (drawn.size() < values.size()) {
      drawn.push_back(values[std::uint64_t{generator()} * values.size() >> 32]);
    }
    mean = mean_score(drawn, -1);
  }
  std::sort(means.begin(), means.end());
  const auto last = static_cast<double>(means.size() - 1);
  const auto at = [&](double share) { return means[static_cast<std::size_t>(share * last + 0.5)]; };
  return {mean_score(values, -1), at(0.025), at(0.975)};
}

Comparison compare(std::vector<EvaluationResult> methods) {
  if (methods.size() < 2) {
    throw Error(ExitCode::usage, "--compare needs two or more results, for example A.json B.json");
  }
  std::map<std::string, int> seen;
  for (auto& method : methods) {
    const int count = ++seen[method.method];
    if (count > 1) method.method += fmt::format(" ({})", count);
  }
  match_single_clips(methods);
  Comparison comparison;
  comparison.notes = notes_on(methods);
  note_metrics(methods, comparison.notes);
  note_infinite_scores(methods, comparison.notes);
  comparison.empty = true;
  const auto& first = methods.front();
  for (const auto& metric : first.metrics) {
    for (std::size_t i = 1; i < methods.size(); ++i) {
      bool compared = false;
      auto difference = paired_difference(metric, first, methods[i], compared);
      if (compared) comparison.empty = false;
      if (difference.clips > 0) {
        comparison.differences.push_back(std::move(difference));
      } else if (compared) {
        comparison.notes.push_back(
            fmt::format("{} is omitted for {}: no clip's difference from {} is finite", metric.key,
                        methods[i].method, first.method));
      }
    }
  }
  if (comparison.empty) {
    comparison.notes.emplace_back("no clip and metric is common to the methods");
  }
  comparison.methods = std::move(methods);
  return comparison;
}

}  // namespace oasis::eval

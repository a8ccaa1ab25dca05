#include "eval/comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "core/files/utf8_name.h"
#include "eval/compare/comparability.h"
#include "eval/mean_interval.h"
#include "eval/means.h"
#include "eval/metric.h"
#include "oasis/eval/protocol.h"

namespace oasis::eval {
namespace {

using ClipsByName = std::map<std::string, const ClipResult*>;

/// The names of the clips that every method has scored, by metric key. A method that lacks a metric
/// altogether does not take part in it.
using CommonClips = std::map<std::string, std::set<std::string>>;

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

/// Returns the frames that the mean of the `iqa:` metric `key` leaves out.
std::vector<std::size_t> omitted_frames(const ClipResult& clip, const std::string& key) {
  std::vector<std::size_t> frames;
  const auto scores = clip.per_frame.find(key);
  for (std::size_t i = 0; scores != clip.per_frame.end() && i < scores->second.size(); ++i) {
    if (std::isnan(scores->second[i])) frames.push_back(i);
  }
  return frames;
}

/// Removes from `common` the clips whose `iqa:` scores cover different frames.
void drop_uneven_scores(const std::vector<EvaluationResult>& methods, CommonClips& common,
                        std::vector<std::string>& notes) {
  // For each clip and metric, the baseline is the first method that has a score.
  using Omissions = std::pair<std::string, std::vector<std::size_t>>;
  std::map<std::pair<std::string, std::string>, Omissions> baselines;
  for (const auto& method : methods) {
    const std::size_t first = notes.size();
    for (const auto& [name, clip] : good_clips(method)) {
      for (const auto& [key, score] : clip->scores) {
        if (!key.starts_with(kIqaPrefix) || std::isnan(score)) continue;
        const auto own = omitted_frames(*clip, key);
        const auto& [baseline, theirs] =
            baselines.try_emplace({name, key}, method.method, own).first->second;
        if (own == theirs) continue;
        common[key].erase(name);
        notes.push_back(fmt::format(
            "{} of {} covers different frames, so that clip is not compared: it leaves out {} of "
            "{} "
            "frames of {}, and {} of {}, because they are flat (such as black)",
            key, name, own.size(), clip->frames, method.method, theirs.size(), baseline));
      }
    }
    limit_notes(notes, first, fmt::format("scores of {} on different frames", method.method));
  }
}

// Clips that some methods lack are named.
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
    if (method.is_deflickered) {
      notes.push_back(fmt::format(
          "{} was deflickered by an earlier release, which improves its scores: score it again "
          "with oasis-eval --model",
          method.method));
    }
    const std::optional<bool> own = method.is_downscaled, theirs = methods.front().is_downscaled;
    if (own.has_value() && theirs.has_value() && own != theirs) {
      notes.push_back(fmt::format("only one of {} and {} ran on downscaled input", method.method,
                                  methods.front().method));
    }
  }
  return notes;
}

bool has_score(const EvaluationResult& method, const std::string& metric) {
  return std::ranges::any_of(good_clips(method),
                             [&](const auto& entry) { return is_scored(*entry.second, metric); });
}

CommonClips find_common_clips(const std::vector<EvaluationResult>& methods) {
  CommonClips common;
  for (const auto& method : methods) {
    CommonClips own;
    for (const auto& [name, clip] : good_clips(method)) {
      for (const auto& [key, score] : clip->scores) {
        if (is_scored(*clip, key)) own[key].insert(name);
      }
    }
    for (const auto& entry : own) {
      std::erase_if(common.insert(entry).first->second,
                    [&](const std::string& name) { return !entry.second.contains(name); });
    }
  }
  return common;
}

/// Takes the means of `method` over the common clips, and notes those that change.
void restrict_means(EvaluationResult& method, const CommonClips& common,
                    std::vector<std::string>& notes) {
  const ClipsByName clips = good_clips(method);
  std::vector<std::string> changed;
  for (const auto& [key, own] : scores_by_metric(method)) {
    if (!has_score(method, key)) continue;
    std::vector<double> scores;
    for (const std::string& name : common.at(key)) scores.push_back(clips.at(name)->scores.at(key));
    method.mean_clips[key] = std::ssize(scores);
    if (scores.size() == own.size()) continue;
    method.means[key] = mean_score(scores, -1);
    if (scores.empty()) method.means.erase(key);
    if (std::ranges::count(method.metrics, key, &MetricInfo::key) == 0) continue;
    changed.push_back(fmt::format("{} on {} of {}", key, scores.size(), own.size()));
  }
  if (changed.empty()) return;
  notes.push_back(fmt::format("{} is compared only on the clips that all methods scored: {}",
                              method.method, fmt::join(changed, ", ")));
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
            "{} of {} is infinite for {}{}: the difference leaves this clip out", key,
            method.method, name,
            key.starts_with("psnr")
                ? ", which has frames that equal the reference, such as black ones"
                : ""));
      }
    }
    limit_notes(notes, first, "infinite scores of " + method.method);
  }
}

PairedDifference paired_difference(const MetricInfo& metric, const EvaluationResult& first,
                                   const EvaluationResult& method,
                                   const std::set<std::string>& names) {
  std::vector<double> differences;
  differences.reserve(names.size());
  const ClipsByName before = good_clips(first), after = good_clips(method);
  for (const std::string& name : names) {
    differences.push_back(after.at(name)->scores.at(metric.key) -
                          before.at(name)->scores.at(metric.key));
  }
  return summarise_differences(metric, method.method, std::move(differences));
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

/// Gives the clips of `method` the names that `other` has for them, if those only lack folders, as
/// "calendar" does for "GT/calendar" and "calendar/truth". A clip keeps its name if the match is
/// ambiguous.
void match_shorter_names(EvaluationResult& method, const std::set<std::string>& theirs) {
  const ClipsByName ours = good_clips(method);
  std::map<std::string, std::vector<ClipResult*>> matches;
  for (ClipResult& clip : method.clips) {
    const std::string& name = clip.name;
    if (theirs.contains(name) || name.find('/') == std::string::npos) continue;
    std::string shorter = name;
    while (!theirs.contains(shorter) && shorter.find('/') != std::string::npos) {
      shorter.erase(0, shorter.find('/') + 1);
    }
    if (!theirs.contains(shorter)) shorter = name.substr(0, name.rfind('/'));
    if (theirs.contains(shorter) && !ours.contains(shorter)) matches[shorter].push_back(&clip);
  }
  for (const auto& [name, clips] : matches) {
    if (clips.size() == 1) clips.front()->name = name;
  }
}

void match_clip_names(std::vector<EvaluationResult>& methods) {
  // Most methods have the same names, which need to be tried only once.
  std::set<std::set<std::string>> namings;
  for (const EvaluationResult& method : methods) {
    std::set<std::string> names;
    for (const auto& [name, clip] : good_clips(method)) names.insert(name);
    namings.insert(std::move(names));
  }
  for (EvaluationResult& method : methods) {
    for (const auto& names : namings) match_shorter_names(method, names);
  }
  match_single_clips(methods);
}

/// A method's name, and its consecutive results.
using SeedGroup = std::pair<std::string, std::span<EvaluationResult>>;

/// Groups the results by name, and numbers the seeds of a method for the notes about them.
std::vector<SeedGroup> group_seeds(std::vector<EvaluationResult>& results) {
  std::vector<SeedGroup> groups;
  for (auto first = results.begin(), end = first; first != results.end(); first = end) {
    const std::string name = first->method;
    end = std::find_if(first, results.end(), [&](const auto& next) { return next.method != name; });
    groups.emplace_back(name, std::span(first, end));
    for (auto seed = first; end - first > 1 && seed != end; ++seed) {
      seed->method = fmt::format("run {} of {}", seed - first + 1, name);
    }
  }
  return groups;
}

void add_differences(Comparison& comparison, const CommonClips& common) {
  const std::vector<EvaluationResult>& methods = comparison.methods;
  const auto& first = methods.front();
  comparison.empty = methods.size() > 1 || first.means.empty();
  for (const auto& metric : first.metrics) {
    if (!has_score(first, metric.key) || common.at(metric.key).empty()) continue;
    for (std::size_t i = 1; i < methods.size(); ++i) {
      if (!has_score(methods[i], metric.key)) continue;
      comparison.empty = false;
      auto difference = paired_difference(metric, first, methods[i], common.at(metric.key));
      if (difference.clips > 0) {
        comparison.differences.push_back(std::move(difference));
      } else {
        comparison.notes.push_back(
            fmt::format("{} is omitted for {}: no clip's difference from {} is finite", metric.key,
                        methods[i].method, first.method));
      }
    }
  }
  if (comparison.empty) {
    comparison.notes.emplace_back("no clip and metric is common to the methods");
  }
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

void name_methods_apart(std::vector<std::string>& names,
                        const std::vector<std::filesystem::path>& paths) {
  std::map<std::string, std::vector<std::size_t>> by_name;
  std::vector<std::deque<std::string>> parts;
  for (std::size_t i = 0; i < names.size(); ++i) {
    by_name[names[i]].push_back(i);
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
      names[i] = utf8_name(fmt::format("{}", fmt::join(parts[i], "/")));
    }
  }
}

PairedDifference summarise_differences(const MetricInfo& metric, const std::string& method,
                                       std::vector<double> differences) {
  std::erase_if(differences, [](double difference) { return !std::isfinite(difference); });
  const auto wins = std::ranges::count_if(differences, [&](double difference) {
    return metric.higher_is_better ? difference > 0 : difference < 0;
  });
  const auto [mean, low, high] = mean_interval(differences);
  return {metric.key, method, mean, low, high, wins, std::ssize(differences)};
}

SeedComparison compare(std::vector<EvaluationResult> results, bool allows_other_frames) {
  const std::vector<SeedGroup> groups = group_seeds(results);
  match_clip_names(results);
  SeedComparison comparison;
  std::vector<std::string>& notes = comparison.notes = notes_on(results);
  omit_incomparable_metrics(results, notes);
  note_unknown_definitions(results, notes);
  const std::vector<bool> has_other_frames = find_other_frames(results, allows_other_frames, notes);
  note_metrics(results, notes);
  CommonClips common = find_common_clips(results);
  drop_uneven_scores(results, common, notes);
  note_infinite_scores(results, notes);
  const std::size_t first_note = notes.size();
  for (std::size_t i = 0; const auto& [name, seeds] : groups) {
    comparison.seeds.emplace_back();
    comparison.has_other_frames.push_back(false);
    for (EvaluationResult& seed : seeds) {
      restrict_means(seed, common, notes);
      comparison.seeds.back().push_back(seed.means);
      if (has_other_frames[i++]) comparison.has_other_frames.back() = true;
    }
    comparison.methods.emplace_back(mean_over_seeds(seeds)).method = name;
  }
  limit_notes(notes, first_note, "results that are compared on fewer clips");
  add_differences(comparison, common);
  return comparison;
}

}  // namespace oasis::eval

#include "eval/compare/comparability.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "core/metric_value.h"
#include "eval/display_text.h"
#include "eval/means.h"
#include "eval/metric.h"
#include "eval/published.h"
#include "eval/sets/set_results.h"
#include "oasis/core/error.h"
#include "oasis/eval/protocol.h"

namespace oasis::eval {
namespace {

/// Returns the protocol's choices that affect `column`, and one for each weight file.
std::vector<ProtocolLine> settings_of(const EvaluationResult& result, const MetricInfo& column) {
  static const std::vector<Metric> metrics = all_metrics({});
  std::vector<ProtocolLine> lines = protocol_lines(result.settings);
  std::erase_if(lines, [&](const ProtocolLine& line) { return !affects(line, column); });
  if (column.is_registered) {
    lines.push_back({"higher_is_better", fmt::to_string(column.higher_is_better)});
  }
  for (const Metric& metric : metrics) {
    if (std::ranges::count(metric.columns, column.key, &MetricInfo::key) == 0) continue;
    for (const WeightFile& file : metric.files) {
      for (const std::string& name : file.names) {
        if (result.versions.contains(name)) lines.push_back({name, result.versions.at(name)});
      }
    }
  }
  return lines;
}

/// Describes, by metric key, a setting in which two of `results` differ.
std::map<std::string, std::string> find_conflicts(const std::vector<EvaluationResult>& results) {
  using NamedLine = std::pair<std::string, std::string>;
  std::map<NamedLine, NamedLine> first_seen;  // from metric and setting to method and line
  std::map<std::string, std::string> conflicts;
  for (const EvaluationResult& result : results) {
    for (const MetricInfo& metric : result.metrics) {
      for (const ProtocolLine& setting : settings_of(result, metric)) {
        const std::string line = setting.text();
        const auto& [method, theirs] =
            first_seen.try_emplace({metric.key, setting.what}, result.method, line).first->second;
        if (line == theirs) continue;
        // A metric's own settings come later than the general ones, and explain more.
        conflicts[metric.key] = fmt::format("{} has \"{}\", but {} has \"{}\"", result.method,
                                            display_text(line), method, display_text(theirs));
      }
    }
  }
  return conflicts;
}

/// Describes, by metric key, how the definitions of a registered metric differ in `results`.
std::map<std::string, std::string> find_other_definitions(
    const std::vector<EvaluationResult>& results) {
  std::map<std::string, std::pair<double, std::string>> first_seen;  // value and method, by key
  std::map<std::string, std::string> differences;
  for (const EvaluationResult& result : results) {
    for (const MetricInfo& metric : result.metrics) {
      if (std::isnan(metric.fixed_value)) continue;
      const auto& [value, method] =
          first_seen.try_emplace(metric.key, metric.fixed_value, result.method).first->second;
      if (!metric_values_differ(value, metric.fixed_value)) continue;
      differences[metric.key] = fmt::format(
          "on the same fixed frames, it gave {:.6g} when {} was scored, but {:.6g} when {} was",
          value, method, metric.fixed_value, result.method);
    }
  }
  return differences;
}

/// The part of a clip that was scored.
struct ScoredExtent {
  std::int64_t first_frame = 0, frames = 0;
  int width = 0, height = 0;
  bool is_centre = false;  ///< It was cropped at the centre.

  bool operator==(const ScoredExtent&) const = default;
  double volume() const { return static_cast<double>(frames) * width * height; }
  std::string text() const {
    return fmt::format("{} frames of {}x{}{}{}", frames, width, height,
                       is_centre ? " at the centre" : "",
                       first_frame > 0 ? fmt::format(" from frame {}", first_frame) : "");
  }
};

std::map<std::string, ScoredExtent> scored_extents(const EvaluationResult& result) {
  std::map<std::string, ScoredExtent> extents;
  for (const ClipResult& clip : result.clips) {
    if (!clip.error.empty()) continue;
    extents[clip.name] = {result.frames.first_frame, clip.frames, clip.width, clip.height,
                          result.settings.centred && clip.is_cropped};
  }
  return extents;
}

/// The identity of a clip's reference or LQ input, and the method that has it, by clip and role.
using KnownClips =
    std::map<std::pair<std::string, std::string>, std::pair<ClipIdentity, std::string>>;

/// Describes the first clip of `result` that is not the `known` one of its name, or returns an
/// empty string. Adds the clips that are not known yet.
std::string describe_other_clip(const EvaluationResult& result, KnownClips& known) {
  std::string note;
  for (const ClipResult& clip : result.clips) {
    for (const auto& [role, own] : {std::pair{"ground truth", clip.reference_identity},
                                    std::pair{"LQ input", clip.input_identity}}) {
      if (own.first_frame.empty()) continue;
      const auto& [theirs, method] =
          known.try_emplace({clip.name, role}, own, result.method).first->second;
      const bool has_same_files = !own.files.empty() && own.files == theirs.files;
      if (has_same_files || own.first_frame == theirs.first_frame || !note.empty()) continue;
      note = fmt::format("{} was scored on other clips than {} (the {} of {} differs)",
                         result.method, method, role, clip.name);
    }
  }
  return note;
}

/// Says why no published score is comparable with those of `result`, or returns an empty string.
std::string describe_other_test(const EvaluationResult& result) {
  const char* reason = "";
  if (result.frames != media::FrameRange()) reason = "was scored on only some frames";
  if (result.is_downscaled == true) reason = "ran on downscaled input";
  if (result.has_other_lq) reason = "was scored on a set that does not have DOVE's layout";
  if (*reason == '\0') return {};
  return fmt::format("the published rows are not comparable: {} {}", result.method, reason);
}

}  // namespace

bool is_scored_alike(const EvaluationResult& a, const EvaluationResult& b) {
  const std::vector both = {a, b};
  std::vector<std::string> notes;
  find_other_frames(both, /*is_allowed=*/true, notes);
  return notes.empty() && find_conflicts(both).empty() && find_other_definitions(both).empty();
}

void omit_incomparable_metrics(std::vector<EvaluationResult>& results,
                               std::vector<std::string>& notes) {
  std::map<std::string, std::string> conflicts = find_conflicts(results);
  const char* const remedy =
      conflicts.empty() ? "version of that metric" : "--protocol and options";
  std::vector<std::string> reasons;
  reasons.reserve(conflicts.size());
  for (const auto& [key, conflict] : conflicts) {
    reasons.push_back(fmt::format("{} is omitted, since its settings differ: {}", key, conflict));
  }
  for (const auto& [key, difference] : find_other_definitions(results)) {
    if (!conflicts.emplace(key, difference).second) continue;
    reasons.push_back(
        fmt::format("{} is omitted, since its definitions differ: {}", key, difference));
  }
  if (conflicts.empty()) return;
  const auto is_omitted = [&](const auto& entry) { return conflicts.contains(entry.first); };
  std::set<std::string> kept;
  bool is_any_shared = false;
  for (EvaluationResult& result : results) {
    std::erase_if(result.metrics,
                  [&](const auto& metric) { return conflicts.contains(metric.key); });
    std::erase_if(result.means, is_omitted);
    std::erase_if(result.mean_clips, is_omitted);
    for (ClipResult& clip : result.clips) {
      std::erase_if(clip.scores, is_omitted);
      std::erase_if(clip.per_frame, is_omitted);
    }
    for (const MetricInfo& metric : result.metrics)
      is_any_shared |= !kept.insert(metric.key).second;
  }
  if (!is_any_shared) {
    throw Error(ExitCode::usage,
                fmt::format("no metric is comparable: {}. Score the methods with the same "
                            "{}, or give one method's clips to --compare",
                            reasons.front(), remedy));
  }
  notes.insert(notes.end(), reasons.begin(), reasons.end());
}

void note_unknown_definitions(const std::vector<EvaluationResult>& results,
                              std::vector<std::string>& notes) {
  std::map<std::string, int> counts;
  std::map<std::string, std::string> unknown;  // the first such method, by key
  for (const EvaluationResult& result : results) {
    for (const MetricInfo& metric : result.metrics) {
      if (!metric.is_registered) continue;
      ++counts[metric.key];
      if (std::isnan(metric.fixed_value)) unknown.emplace(metric.key, result.method);
    }
  }
  for (const auto& [key, method] : unknown) {
    if (counts[key] == 1) continue;
    notes.push_back(fmt::format(
        "it is unknown whether all methods have the same definition of {}, because the results of "
        "{} lack its value on the fixed frames: if you have edited it, score them again",
        key, method));
  }
}

std::vector<bool> find_other_frames(const std::vector<EvaluationResult>& results, bool is_allowed,
                                    std::vector<std::string>& notes) {
  std::map<std::string, std::pair<ScoredExtent, std::string>> largest;  // with its method
  for (const EvaluationResult& result : results) {
    for (const auto& [name, extent] : scored_extents(result)) {
      auto& kept = largest.try_emplace(name, extent, result.method).first->second;
      if (extent.volume() > kept.first.volume()) kept = {extent, result.method};
    }
  }
  std::vector<bool> differs;
  KnownClips known;
  for (const EvaluationResult& result : results) {
    std::string note = describe_other_clip(result, known);
    auto others = scored_extents(result);
    std::erase_if(others,
                  [&](const auto& clip) { return clip.second == largest[clip.first].first; });
    if (note.empty() && !others.empty()) {
      const auto& [name, extent] = *others.begin();
      note = fmt::format("{} was scored on other frames or crops than {} ({}: {} against {}{})",
                         result.method, largest[name].second, name, extent.text(),
                         largest[name].first.text(),
                         others.size() > 1 ? fmt::format("; {} clips in all", others.size()) : "");
    }
    differs.push_back(!note.empty());
    if (note.empty()) continue;
    if (!is_allowed) {
      throw Error(ExitCode::usage, note +
                                       ". Score both on the same clips and frames, or pass --align "
                                       "crop or --align centre to compare them with a mark");
    }
    notes.push_back(note);
  }
  return differs;
}

std::vector<PublishedRow> comparable_rows(std::vector<PublishedRow> published,
                                          const std::vector<EvaluationResult>& scored,
                                          std::vector<std::string>& notes) {
  if (published.empty()) return {};
  // This result stands for the papers' own evaluation.
  std::vector<EvaluationResult> both(1);
  both[0].method = "the paper";
  both[0].mean_clips = scored.front().mean_clips;
  both[0].published = std::move(published);
  both[0].settings = load_protocol("dove");
  std::string obstacle = describe_other_clip_count(both[0]);
  for (const EvaluationResult& result : scored) {
    if (obstacle.empty()) obstacle = describe_other_test(result);
    both[0].metrics.insert(both[0].metrics.end(), result.metrics.begin(), result.metrics.end());
  }
  if (!obstacle.empty()) {
    notes.push_back(obstacle);
    return {};
  }
  fit_published_rows(both[0]);
  both.insert(both.end(), scored.begin(), scored.end());
  std::vector<PublishedRow> rows;
  for (const PublishedRow& row : both[0].published) {
    // A third party scored these with its own definitions.
    if (row.method.ends_with("(reproduced)")) continue;
    std::erase_if(rows, [&](const PublishedRow& earlier) { return earlier.method == row.method; });
    rows.push_back(row);
  }
  std::map<std::string, std::string> conflicts = find_conflicts(both);
  for (const auto& [key, clips] : both[0].mean_clips) {
    if (!is_partial_mean(both[0], key, scored_clips(scored.front()))) continue;
    conflicts[key] = fmt::format("only {} clips have this score", clips);
  }
  for (const auto& [key, conflict] : conflicts) {
    std::size_t erased = 0;
    for (PublishedRow& row : rows) erased += row.values.erase(key);
    if (erased > 0) notes.push_back(fmt::format("the published {} is omitted: {}", key, conflict));
  }
  return rows;
}

}  // namespace oasis::eval

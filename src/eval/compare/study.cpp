#include "eval/compare/study.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <system_error>
#include <utility>

#include "config/words.h"
#include "core/files/utf8_name.h"
#include "core/short_list.h"
#include "eval/compare/comparability.h"
#include "eval/compare/metric_selection.h"
#include "eval/compare/run_differences.h"
#include "eval/published.h"
#include "oasis/core/error.h"
#include "oasis/eval/protocol.h"
#include "oasis/eval/results_file.h"
#include "trainable/run_record.h"

namespace oasis::eval {
namespace {

namespace fs = std::filesystem;

/// Gives each source without a label one that no other source has.
void label_sources(std::vector<Source>& sources) {
  std::vector<std::string> names;
  std::vector<fs::path> paths;
  std::map<std::string, int> seen;
  for (const Source& source : sources) {
    if (!source.label.empty()) {
      seen[source.label] = 1;
      continue;
    }
    const bool is_run = !source.run.empty() && !source.folder.empty();
    paths.push_back(full_path(is_run ? source.run : source.path));
    names.push_back(is_run ? utf8_name(paths.back().filename())
                           : source.results.begin()->second.method);
  }
  name_methods_apart(names, paths);
  for (auto name = names.begin(); Source & source : sources) {
    if (!source.label.empty()) continue;
    const int count = ++seen[*name];
    source.label = count > 1 ? fmt::format("{} ({})", *name, count) : *name;
    ++name;
  }
}

/// Finds the set of clips or of a results file among the `named` sets of the other sources: by its
/// own name, or else by its ground truth.
std::string find_set_of(const Source& source,
                        const std::map<std::string, const EvaluationResult*>& named) {
  std::string own = utf8_name(full_path(source.path).stem());
  if (named.contains(own)) return own;
  std::vector<std::string> all, matching;
  for (const auto& [name, result] : named) {
    all.push_back(name);
    const auto is_in_source = [&](const ClipResult& theirs) {
      return std::ranges::any_of(source.results.at("").clips, [&](const ClipResult& ours) {
        std::error_code error;
        return ours.name == theirs.name && fs::equivalent(ours.reference, theirs.reference, error);
      });
    };
    if (std::ranges::any_of(result->clips, is_in_source)) matching.push_back(name);
  }
  if (matching.size() == 1 || all.size() == 1) return (matching.empty() ? all : matching).front();
  throw Error(ExitCode::usage,
              fmt::format("--compare: it is unclear which test set {} belongs to: name it after "
                          "one of {}",
                          source.path.string(), fmt::join(all, ", ")));
}

void assign_sets(std::vector<Source>& sources) {
  std::map<std::string, const EvaluationResult*> named;
  for (const Source& source : sources) {
    for (const auto& [set, result] : source.results) {
      if (!set.empty()) named.emplace(set, &result);
    }
  }
  for (Source& source : sources) {
    if (named.empty() || !source.results.contains("")) continue;
    const std::string set = find_set_of(source, named);
    source.results[set] = std::move(source.results.extract("").mapped());
  }
}

std::string setting_of(const Source& source, const std::string& key, const char* absent) {
  const auto found = source.settings.find(key);
  return found == source.settings.end() ? absent : found->second.value;
}

std::string scored_step(const EvaluationResult& result) {
  return result.step ? std::to_string(*result.step) : "?";
}

std::string scored_step(const Source& run) {
  std::set<std::string> steps;
  std::vector<std::string> by_set;
  for (const auto& [set, result] : run.results) {
    const std::string text = scored_step(result);
    steps.insert(text);
    by_set.push_back(fmt::format("{} ({})", text, set));
  }
  return steps.size() == 1 ? *steps.begin() : fmt::format("{}", fmt::join(by_set, ", "));
}

/// Describes the scores of `run` that are not those of its final model, for `Study::early_steps`.
std::set<std::string> describe_early_steps(const Source& run) {
  std::set<std::string> remarks;
  for (const auto& [set, result] : run.results) {
    std::string step = "step " + scored_step(result);
    if (run.final_step) {
      if (!result.step || result.step == run.final_step) continue;
      step += fmt::format(" of {}", *run.final_step);
    }
    const auto has_other_step = [own = result.step](const auto& other) {
      return other.second.step != own;
    };
    if (std::ranges::any_of(run.results, has_other_step)) step += " on " + set;
    remarks.insert(run.final_step ? step : "unfinished, " + step);
  }
  return remarks;
}

/// Counts the test set's clips that any of `results` has scored or failed to score. An output
/// without ground truth is no clip of a set that has ground truth.
std::size_t count_set_clips(std::span<const EvaluationResult> results) {
  std::set<std::string> names;
  for (const EvaluationResult& result : results) {
    const auto has_reference = [](const ClipResult& clip) { return !clip.reference.empty(); };
    const bool is_paired = std::ranges::any_of(result.clips, has_reference);
    for (const ClipResult& clip : result.clips) {
      if (!is_paired || has_reference(clip)) names.insert(clip.name);
    }
  }
  return names.size();
}

/// Returns a note for each method whose seeds were scored on `set` at different steps, as after
/// early stopping. Throws if one of those runs is unfinished, since it would spoil the mean.
std::vector<std::string> check_steps_of_seeds(const std::vector<Source>& sources,
                                              const std::string& set) {
  std::map<std::string, std::set<std::string>> steps;
  std::map<std::string, fs::path> unfinished;
  for (const Source& source : sources) {
    if (source.run.empty() || !source.results.contains(set)) continue;
    steps[source.label].insert(scored_step(source.results.at(set)));
    if (!source.final_step) unfinished.emplace(source.label, source.run);
  }
  std::vector<std::string> notes;
  for (const auto& [method, own] : steps) {
    if (own.size() == 1) continue;
    notes.push_back(fmt::format("the seeds of {} were scored at different steps ({})", method,
                                fmt::join(own, ", ")));
    if (!unfinished.contains(method)) continue;
    throw Error(ExitCode::usage,
                fmt::format("{}, and {} is unfinished. Finish that run, or leave it out",
                            notes.back(), unfinished.at(method).string()));
  }
  return notes;
}

/// Pairs the runs of equal seeds, if all methods have the same two or more. `seeds` lists those of
/// each method.
void add_seed_differences(StudySet& set, const std::vector<std::vector<std::string>>& seeds) {
  const std::set distinct(seeds.front().begin(), seeds.front().end());
  const auto has_these = [&](const auto& own) {
    return std::ranges::is_permutation(own, distinct);
  };
  if (distinct.size() < 2 || distinct.contains("") || !std::ranges::all_of(seeds, has_these))
    return;
  for (const MetricInfo& metric : set.methods.front().metrics) {
    for (std::size_t i = 1; i < seeds.size(); ++i) {
      const std::string& key = metric.key;
      if (!set.methods[0].means.contains(key) || !set.methods[i].means.contains(key)) continue;
      std::vector<double> differences;
      for (std::size_t n = 0; n < seeds[i].size(); ++n) {
        const auto partner = std::ranges::find(seeds[0], seeds[i][n]) - seeds[0].begin();
        differences.push_back(set.seeds[i][n].at(key) - set.seeds[0][partner].at(key));
      }
      const auto paired = summarise_differences(metric, set.methods[i].method, differences);
      if (paired.clips > 0) set.seed_differences.push_back(paired);
    }
  }
}

std::vector<PublishedRow> requested_rows(const std::string& table, const std::string& set,
                                         bool is_only_set) {
  const fs::path folder = configs_folder("published");
  if (table.empty()) return find_published_rows(folder, set);
  std::vector<PublishedRow> rows = published_rows(folder, table);
  if (!is_only_set && !config::small_letters(table).starts_with(config::small_letters(set)))
    return {};
  return rows;
}

/// Moves the sources' results on the set `name` into their comparison.
StudySet compare_on_set(const std::string& name, std::vector<Source>& sources,
                        const StudyOptions& options, const std::vector<PublishedRow>& published) {
  std::vector<EvaluationResult> results;
  std::vector<std::vector<std::string>> seeds;
  std::vector<std::string> notes = check_steps_of_seeds(sources, name);
  fs::path bicubic;
  for (Source& source : sources) {
    if (!source.results.contains(name)) {
      notes.push_back(fmt::format("{} has no scores on this set", source.path.string()));
      continue;
    }
    if (const std::string steps = setting_of(source, train::kAdapterEditsSetting, "never");
        steps != "never") {
      notes.push_back(fmt::format("the adapter of {} was edited during its training, after step {}",
                                  source.run.string(), steps));
    }
    if (results.empty() || results.back().method != source.label) seeds.emplace_back();
    seeds.back().push_back(setting_of(source, "seed", ""));
    results.push_back(std::move(source.results.at(name)));
    results.back().method = source.label;
    const fs::path stored = source.folder / train::kBicubicScores / (name + ".json");
    if (source.run.empty() || source.folder.empty() || !fs::exists(stored)) continue;
    if (bicubic.empty()) bicubic = stored;
  }
  if (std::ranges::count(sources, kBicubicMethod, &Source::label) > 0) bicubic.clear();
  if (!bicubic.empty()) {
    EvaluationResult baseline = read_results(bicubic);
    baseline.method = kBicubicMethod;
    keep_metrics(baseline, options.metrics);
    if (is_scored_alike(baseline, results.front())) {
      results.push_back(std::move(baseline));
    } else {
      notes.emplace_back(
          "bicubic is left out: it was scored on other frames, with other settings, or with "
          "another version of a metric");
      bicubic.clear();
    }
  }
  if (!published.empty()) results.front().published = published;
  // `compare` matches the clips' names, but keeps the clips of only each method's first seed.
  std::size_t clips = 0;
  for (const EvaluationResult& seed : results) clips = std::max(clips, count_set_clips({&seed, 1}));
  StudySet set{compare(std::move(results), options.allows_other_frames), name};
  set.clips =
      std::max({clips, count_set_clips(set.methods), published_clip_count(set.methods.front())});
  set.has_stored_bicubic = !bicubic.empty();
  set.notes.insert(set.notes.begin(), notes.begin(), notes.end());
  add_seed_differences(set, seeds);
  set.published = comparable_rows(published, set.methods, set.notes);
  if (options.published && published.empty()) {
    set.notes.emplace_back("no published table has the name of this set: pass --published SET");
  }
  for (EvaluationResult& method : set.methods) fit_published_rows(method);
  return set;
}

}  // namespace

Study compare_sources(std::vector<Source> sources, const StudyOptions& options) {
  label_sources(sources);
  assign_sets(sources);
  keep_metrics(sources, options.metrics);
  Study study;
  std::map<std::string, std::size_t> position;
  std::map<std::string, std::set<std::string>> methods_by_set;
  for (const Source& source : sources) {
    if (position.emplace(source.label, position.size()).second)
      study.methods.push_back(source.label);
    for (const auto& [set, result] : source.results) methods_by_set[set].insert(source.label);
  }
  if (study.methods.size() > 1 &&
      std::ranges::all_of(methods_by_set, [](const auto& set) { return set.second.size() == 1; })) {
    std::vector<std::string> facts;
    facts.reserve(methods_by_set.size());
    for (const auto& [set, methods] : methods_by_set)
      facts.push_back(*methods.begin() + " has " + set);
    throw Error(ExitCode::usage,
                fmt::format("--compare: no two methods share a test set ({}). Score them on the "
                            "same set with oasis-eval --model RUN --dataset SET",
                            short_list(facts, 6)));
  }
  std::ranges::stable_sort(sources, {},
                           [&](const Source& source) { return position[source.label]; });
  for (const Source& source : sources) {
    if (source.run.empty()) continue;
    study.runs.push_back({source.label, source.run, setting_of(source, "seed", "?"),
                          scored_step(source), !source.final_step});
    study.early_steps[source.label].merge(describe_early_steps(source));
  }
  study.mixed_keys = mixed_keys(sources);
  study.settings = differing_settings(sources);
  if (options.with_cost) study.cost = compare_costs(sources);
  for (const auto& [name, methods] : methods_by_set) {
    std::vector<PublishedRow> published;
    if (options.published)
      published = requested_rows(*options.published, name, methods_by_set.size() == 1);
    try {
      study.sets.push_back(compare_on_set(name, sources, options, published));
    } catch (const Error& error) {
      throw Error(error.code(), name.empty() ? error.what() : name + ": " + error.what());
    }
  }
  return study;
}

}  // namespace oasis::eval

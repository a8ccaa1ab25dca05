#pragma once

#include <cstddef>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "eval/compare/cost_comparison.h"
#include "eval/compare/sources.h"
#include "eval/comparison.h"

namespace oasis::eval {

/// The name of the baseline whose scores a run stores beside its own.
inline constexpr const char* kBicubicMethod = "bicubic";

struct StudyOptions {
  bool allows_other_frames = false;  ///< see `find_other_frames`
  /// The published table to add. An empty name selects the table of each set's own name.
  std::optional<std::string> published = {};
  std::vector<std::string> metrics = {};  ///< the only ones to compare; empty means all
  bool with_cost = false;
};

struct ComparedRun {
  std::string method;
  std::filesystem::path path;
  std::string seed;
  std::string step;  ///< the step that was scored, or one for each set if they differ
  bool is_unfinished = false;
};

struct StudySet : SeedComparison {
  std::string name = {};  ///< empty if only clips and results files are compared
  /// The differences between runs of equal seeds. `wins` and `clips` count seeds.
  std::vector<PairedDifference> seed_differences = {};
  std::vector<PublishedRow> published = {};  ///< only the comparable values
  bool has_stored_bicubic = false;           ///< It is the last method, and has no clips.
  std::size_t clips = 0;  ///< how many the set has, even if not all methods have scored them
};

/// All that `--compare` finds: several methods, each with its seeds, on several test sets.
struct Study {
  std::vector<std::string> methods;  ///< in the given order, without the stored bicubic
  std::vector<StudySet> sets;
  std::vector<ComparedRun> runs;
  /// A table of the settings in which the methods' runs differ, with a header. It may be empty.
  std::vector<std::vector<std::string>> settings;
  /// By method, the keys that affect the weights and differ among its runs.
  std::map<std::string, std::vector<std::string>> mixed_keys;
  /// By method, the scored steps that are not the last of a finished run: "unfinished, step 20", or
  /// "step 20 of 40".
  std::map<std::string, std::set<std::string>> early_steps;
  CostComparison cost;  ///< empty without `StudyOptions::with_cost`
};

/// Compares sources whose `results` are filled. Those with the same label are seeds of one method.
/// Throws `oasis::Error` (usage) as `compare` does, and if no two methods share a set.
Study compare_sources(std::vector<Source> sources, const StudyOptions& options);

}  // namespace oasis::eval

#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/settings.h"
#include "oasis/eval/results.h"

namespace oasis::eval {

/// One argument of `--compare`: clips, a results file, a folder of results or a training run.
struct Source {
  std::string label;  ///< the NAME of NAME=PATH; may be empty
  std::filesystem::path path;
  std::filesystem::path run;     ///< the training run that it belongs to, if any
  std::filesystem::path folder;  ///< has SET.json and SET/ for each set; empty for clips and files
  std::vector<std::filesystem::path> files;  ///< its results files; empty for clips
  /// The scores by test set. The set of clips and of a results file has an empty name.
  std::map<std::string, EvaluationResult> results;
  /// The values that the run has used. Only the trainer knows their defaults, so the caller of
  /// `read_source` fills this in.
  config::Settings settings;
  /// The step at which the run finished, or stopped early by itself. It is empty for a run that is
  /// still training or was interrupted.
  std::optional<std::int64_t> final_step;

  bool is_clips() const { return files.empty(); }
};

/// Finds out what "PATH" or "NAME=PATH" is, without reading its scores. Both may contain "=": the
/// path is the longest that exists. Throws `oasis::Error` (unreadable_input) for a run or model
/// that has no test-set scores, and for a CSV report.
Source find_source(const std::string& argument);

/// Reads the `results` and `final_step` of a source that is not clips.
void read_source(Source& source);

/// Returns an absolute path without a trailing slash.
std::filesystem::path full_path(const std::filesystem::path& path);

}  // namespace oasis::eval

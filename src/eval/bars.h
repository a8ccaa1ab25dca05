#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace oasis::eval {

/// A report of which bars (pass thresholds) each method meets, in Markdown and as JSON.
struct BarsReport {
  std::string text;
  std::string json;  ///< an object for one method, or an array of objects for several
};

/// Compares methods with a baseline, set by set, and checks the thresholds in the YAML file `bars`,
/// such as `configs/bars/oasis-tiny.yaml`. `base` and `methods` are folders of results,
/// `SET/*.json`, with one file per variant of a set's clips. A clip's score is the mean over its
/// variants. Throws `oasis::Error`: `usage` for invalid bars, `unreadable_input` for unreadable
/// results.
BarsReport judge_bars(const std::filesystem::path& bars, const std::filesystem::path& base,
                      const std::vector<std::filesystem::path>& methods);

}  // namespace oasis::eval

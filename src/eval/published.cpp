#include "eval/published.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "config/config_node.h"
#include "config/words.h"
#include "core/files/folder_search.h"
#include "eval/metric.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

// Columns of tables: metrics, and the parts of DOVER.
bool is_column(const std::string& key) {
  const auto known = known_metrics();
  return std::find(known.begin(), known.end(), key) != known.end() || key.rfind("dover_", 0) == 0;
}

// A table: its source, warnings for its columns, and a row for each method and set.
std::vector<PublishedRow> read_table(const std::filesystem::path& file) {
  const auto root = config::ConfigNode::load(file);
  const std::string source = root.text("source");
  std::map<std::string, std::string> warnings;
  if (root.has("warnings")) {
    const auto node = root.child("warnings");
    for (const auto& key : node.keys()) {
      if (!is_column(key)) node.fail(key, fmt::format("'{}' is not a metric", key));
      warnings[key] = node.text(key);
    }
  }
  std::vector<PublishedRow> rows;
  for (const auto& node : root.items("rows")) {
    PublishedRow row;
    row.method = node.text("method");
    row.set = node.text("set");
    row.source = source;
    const auto values = node.child("values");
    for (const auto& key : values.keys()) {
      if (!is_column(key)) values.fail(key, fmt::format("'{}' is not a metric", key));
      row.values[key] = values.number(key);
      if (warnings.contains(key)) row.warnings[key] = warnings[key];
    }
    node.reject_unknown();
    rows.push_back(row);
  }
  root.reject_unknown();
  return rows;
}

std::vector<PublishedRow> read_tables(const std::filesystem::path& folder) {
  std::vector<PublishedRow> rows;
  for (const auto& file : read_folder(folder).files) {
    if (file.extension() != ".yaml") continue;
    for (auto& row : read_table(file)) rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace

std::vector<PublishedRow> find_published_rows(const std::filesystem::path& folder,
                                              const std::string& set) {
  const std::string wanted = config::small_letters(set);
  std::vector<PublishedRow> rows = read_tables(folder);
  std::erase_if(rows, [&](const auto& row) { return config::small_letters(row.set) != wanted; });
  return rows;
}

std::vector<PublishedRow> published_rows(const std::filesystem::path& folder,
                                         const std::string& set) {
  std::vector<PublishedRow> found = find_published_rows(folder, set);
  if (!found.empty()) return found;
  std::set<std::string> sets;
  for (const auto& row : read_tables(folder)) sets.insert(row.set);
  throw Error(ExitCode::usage, fmt::format("--published {}: unknown test set; choose from {}", set,
                                           fmt::join(sets, ", ")));
}

}  // namespace oasis::eval

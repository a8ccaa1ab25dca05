#include "eval/published.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "config/config_node.h"
#include "config/words.h"
#include "core/files/folder_search.h"
#include "eval/metric.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::eval {
namespace {

/// The number of clips in each test set (https://github.com/zhengchen1999/DOVE#datasets).
constexpr std::pair<std::string_view, std::size_t> kPublishedClips[] = {
    {"UDM10", 10}, {"SPMCS", 30}, {"YouHQ40", 40}, {"RealVSR", 50}, {"MVSR4x", 15}};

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

std::size_t published_clip_count(const EvaluationResult& result) {
  for (const auto& [set, clips] : kPublishedClips) {
    if (!result.published.empty() && result.published.front().set.starts_with(set)) return clips;
  }
  return 0;
}

std::string describe_other_clip_count(const EvaluationResult& result) {
  const std::size_t published = published_clip_count(result);
  std::int64_t scored = 0;
  for (const auto& [key, clips] : result.mean_clips) scored = std::max(scored, clips);
  if (published == 0 || std::cmp_equal(scored, published)) return {};
  return fmt::format(
      "the published rows are not comparable: {} has {} clips, but these means cover {}",
      result.published.front().set, published, scored);
}

void fit_published_rows(EvaluationResult& result) {
  // Without antialiasing, the column "dover" is already the one that the papers report.
  const bool antialiased = result.settings.dover_antialias;
  const auto move_dover = [](auto& by_metric) {
    if (const auto dover = by_metric.extract("dover"))
      by_metric[kDoverNoAntialias] = dover.mapped();
  };
  const std::string warning = describe_other_clip_count(result);
  constexpr std::string_view mark = " (another number of clips: not comparable)";
  for (PublishedRow& row : result.published) {
    if (!warning.empty() && row.source.find(mark) == std::string::npos) row.source += mark;
    if (!antialiased || row.method.ends_with("(reproduced)")) continue;
    move_dover(row.values);
    move_dover(row.warnings);
  }
  if (warning.empty() || std::ranges::count(result.warnings, warning) > 0) return;
  log::warn("{}: {}", result.published.front().set, result.warnings.emplace_back(warning));
}

}  // namespace oasis::eval

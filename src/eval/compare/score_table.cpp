#include "eval/compare/score_table.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "eval/means.h"
#include "eval/results_text.h"
#include "oasis/eval/protocol.h"

namespace oasis::eval {
namespace {

void rank_cells(ScoreTable::Row& row) {
  const auto merit = [&](const ScoreTable::Cell& cell) {
    return round_score(cell.mean, row.metric.decimals) * (row.metric.higher_is_better ? 1 : -1);
  };
  std::multiset<double> merits;
  for (const ScoreTable::Cell& cell : row.cells) {
    if (!std::isnan(cell.mean)) merits.insert(merit(cell));
  }
  if (merits.size() < 2) return;
  for (ScoreTable::Cell& cell : row.cells) {
    if (std::isnan(cell.mean)) continue;
    const auto rank = 1 + std::distance(merits.upper_bound(merit(cell)), merits.end());
    if (rank <= 2) cell.rank = static_cast<int>(rank);
  }
}

/// The metrics that any method has a mean of.
std::vector<MetricInfo> metrics_of(const StudySet& set) {
  EvaluationResult all;
  for (const EvaluationResult& method : set.methods) {
    all.metrics.insert(all.metrics.end(), method.metrics.begin(), method.metrics.end());
    all.means.insert(method.means.begin(), method.means.end());
  }
  return filled_columns(all);
}

}  // namespace

ScoreTable make_score_table(const Study& study) {
  ScoreTable table;
  std::map<std::pair<std::string, bool>, std::size_t> positions;
  const auto column = [&](const std::string& method, bool is_published) {
    const auto [found, is_new] = positions.try_emplace({method, is_published}, positions.size());
    if (is_new) table.columns.push_back({method, is_published});
    return found->second;
  };
  for (const StudySet& set : study.sets) {
    const std::vector<MetricInfo> metrics = metrics_of(set);
    for (const PublishedRow& row : set.published) {
      const auto has = [&](const MetricInfo& metric) { return row.values.contains(metric.key); };
      if (std::ranges::any_of(metrics, has)) column(row.method, true);
    }
  }
  const bool has_published = !table.columns.empty();
  if (std::ranges::any_of(study.sets, &StudySet::has_stored_bicubic)) column(kBicubicMethod, false);
  for (const std::string& method : study.methods) {
    const std::size_t place = column(method, false);
    table.columns[place].remarks = method_remarks(study, method);
  }
  bool has_seeds = false;
  for (const StudySet& set : study.sets) {
    for (const MetricInfo& metric : metrics_of(set)) {
      ScoreTable::Row row{set.name, metric, std::vector<ScoreTable::Cell>(table.columns.size())};
      for (const PublishedRow& published : set.published) {
        if (!published.values.contains(metric.key)) continue;
        row.cells[column(published.method, true)].mean = published.values.at(metric.key);
      }
      for (std::size_t i = 0; i < set.methods.size(); ++i) {
        const EvaluationResult& method = set.methods[i];
        if (!method.means.contains(metric.key)) continue;
        const std::size_t place = column(method.method, false);
        row.cells[place] = {method.means.at(metric.key), seed_deviation(set.seeds[i], metric.key)};
        if (set.has_other_frames[i]) table.columns[place].has_other_frames = true;
        has_seeds |= set.seeds[i].size() > 1;
        // All methods are averaged over the same clips.
        if (!is_partial_mean(method, metric.key, set.clips)) continue;
        row.coverage = fmt::format("{} of {} clips", method.mean_clips.at(metric.key), set.clips);
      }
      rank_cells(row);
      table.rows.push_back(std::move(row));
    }
  }
  for (const CostComparison::Row& cost : study.cost.rows) {
    ScoreTable::Row row{cost_set_name(study), cost.metric,
                        std::vector<ScoreTable::Cell>(table.columns.size())};
    row.is_cost = true;
    for (const auto& [method, value] : cost.values) {
      row.cells[column(method, false)] = {value.mean, value.deviation};
    }
    rank_cells(row);
    table.rows.push_back(std::move(row));
  }
  if (has_seeds) table.legend.emplace_back("± standard deviation over seeds");
  if (std::ranges::any_of(table.columns, &ScoreTable::Column::has_other_frames)) {
    table.legend.emplace_back("* scored on other frames or crops");
  }
  if (has_published) table.legend.emplace_back("† as published");
  return table;
}

std::string cost_set_name(const Study& study) {
  return study.sets.front().name.empty() ? "" : "all";
}

std::string method_remarks(const Study& study, const std::string& method) {
  std::vector<std::string> remarks;
  if (const auto found = study.early_steps.find(method); found != study.early_steps.end()) {
    remarks.assign(found->second.begin(), found->second.end());
  }
  if (const auto found = study.mixed_keys.find(method);
      found != study.mixed_keys.end() && !found->second.empty()) {
    remarks.push_back(fmt::format("runs differ in {}", fmt::join(found->second, ", ")));
  }
  const auto has_deflickered = [&](const StudySet& set) {
    const auto own = std::ranges::find(set.methods, method, &EvaluationResult::method);
    return own != set.methods.end() && own->is_deflickered;
  };
  if (std::ranges::any_of(study.sets, has_deflickered)) remarks.emplace_back("deflickered");
  return remarks.empty() ? "" : fmt::format(" ({})", fmt::join(remarks, "; "));
}

std::string column_title(const ScoreTable::Column& column) {
  return column.method + (column.has_other_frames ? "*" : "") + (column.is_published ? "†" : "") +
         column.remarks;
}

std::string row_title(const ScoreTable::Row& row) {
  return row.metric.label + (row.metric.higher_is_better ? " ↑" : " ↓") +
         (row.coverage.empty() ? "" : " (" + row.coverage + ")");
}

std::string cell_text(const ScoreTable::Cell& cell, int decimals) {
  if (std::isnan(cell.mean)) return "-";
  const std::string mean = fmt::format("{:.{}f}", cell.mean, decimals);
  return std::isnan(cell.deviation) ? mean
                                    : fmt::format("{} ± {:.{}f}", mean, cell.deviation, decimals);
}

}  // namespace oasis::eval

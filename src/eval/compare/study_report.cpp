#include "eval/compare/study_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "core/table.h"
#include "eval/compare/mean_curves.h"
#include "eval/compare/score_table.h"
#include "eval/results_csv.h"
#include "eval/results_json.h"
#include "eval/results_text.h"
#include "report/page.h"

namespace oasis::eval {

using Json = nlohmann::ordered_json;

namespace {

using TextRows = std::vector<std::vector<std::string>>;

/// Whether the study says no more than the comparison of its only set.
bool is_plain_comparison(const Study& study, const ScoreTable& table) {
  return study.sets.front().name.empty() && study.methods.size() > 1 && study.runs.empty() &&
         std::ranges::none_of(table.columns, &ScoreTable::Column::has_other_frames) &&
         std::ranges::all_of(study.sets.front().seeds,
                             [](const auto& own) { return own.size() == 1; });
}

TextRows run_rows(const Study& study) {
  TextRows rows = {{"method", "run", "seed", "step"}};
  for (const ComparedRun& run : study.runs)
    rows.push_back({run.method, run.path, run.seed, run.step});
  return rows;
}

/// Turns the table around, so that any number of methods fits a terminal.
TextRows summary_rows(const ScoreTable& table) {
  TextRows rows = {{"set", "method"}};
  std::map<std::string, std::size_t> places;
  for (const ScoreTable::Row& row : table.rows) {
    if (!places.emplace(row.metric.key, rows[0].size()).second) continue;
    rows[0].push_back(row.metric.label + (row.metric.higher_is_better ? " +" : " -"));
  }
  std::size_t first = 0;  // the first of the set's rows
  for (std::size_t n = 0; n < table.rows.size(); ++n) {
    const ScoreTable::Row& row = table.rows[n];
    if (n == 0 || row.set != table.rows[n - 1].set) {
      first = rows.size();
      for (const ScoreTable::Column& column : table.columns) {
        rows.push_back({row.set, column_title(column)});
        rows.back().resize(rows[0].size(), "-");
      }
    }
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      std::string& cell = rows[first + i][places[row.metric.key]];
      cell = cell_text(row.cells[i], row.metric.decimals);
      if (cell != "-" && !row.coverage.empty()) cell += " (" + row.coverage + ")";
    }
  }
  std::erase_if(rows, [](const auto& row) {
    return std::all_of(row.begin() + 2, row.end(), [](const auto& cell) { return cell == "-"; });
  });
  return rows;
}

/// Formats the costs as a table of their own, with a row for each method.
std::string cost_text(const Study& study, std::size_t width) {
  if (study.cost.rows.empty()) return {};
  TextRows rows = {{"method"}};
  for (const std::string& method : study.methods) rows.push_back({method});
  for (const auto& [metric, values] : study.cost.rows) {
    rows[0].push_back(metric.label);
    for (std::size_t i = 0; i < study.methods.size(); ++i) {
      const auto found = values.find(study.methods[i]);
      ScoreTable::Cell cell;
      if (found != values.end()) cell = {found->second.mean, found->second.deviation};
      rows[i + 1].push_back(cell_text(cell, metric.decimals));
    }
  }
  std::string text = "\nCost\n" + format_table(rows, {.width = width});
  for (const std::string& note : study.cost.notes) text += "note: " + note + "\n";
  return text;
}

Json costs_json(const Study& study) {
  Json json = Json::array();
  for (const std::string& method : study.methods) {
    Json own = {{"method", method}};
    for (const auto& [metric, values] : study.cost.rows) {
      own[metric.key] = values.contains(method) ? Json(values.at(method).mean) : Json();
    }
    json.push_back(std::move(own));
  }
  return json;
}

Json study_json(const Study& study, bool for_page) {
  Json json;
  for (const char* list : {"format", "methods", "differences", "notes", "seed_differences"}) {
    json[list] = Json::array();
  }
  for (const StudySet& set : study.sets) {
    Json own = comparison_json(set, for_page);
    json["format"] = own["format"];
    own["seed_differences"] = differences_json(set.seed_differences, "seeds");
    for (std::size_t i = 0; i < set.methods.size(); ++i) {
      own["methods"][i]["seed_means"] = set.seeds[i];
      spell_numbers(own["methods"][i]["seed_means"]);
      own["methods"][i]["other_frames"] = static_cast<bool>(set.has_other_frames[i]);
      const auto mixed = study.mixed_keys.find(set.methods[i].method);
      own["methods"][i]["mixed_keys"] =
          mixed == study.mixed_keys.end() ? std::vector<std::string>() : mixed->second;
      own["methods"][i]["set_clips"] = set.clips;
    }
    for (const char* list : {"methods", "differences", "seed_differences"}) {
      for (Json& entry : own[list]) {
        entry["set"] = set.name;
        json[list].push_back(std::move(entry));
      }
    }
    for (const std::string note : own["notes"]) {
      json["notes"].push_back(set.name.empty() ? note : set.name + ": " + note);
    }
  }
  json["runs"] = Json::array();
  for (const ComparedRun& run : study.runs) {
    json["runs"].push_back({{"method", run.method},
                            {"path", run.path},
                            {"seed", run.seed},
                            {"step", run.step},
                            {"unfinished", run.is_unfinished}});
  }
  json["settings"] = study.settings;
  if (!study.cost.rows.empty()) json["costs"] = costs_json(study);
  for (const std::string& note : study.cost.notes) json["notes"].push_back(note);
  return json;
}

Json table_json(const ScoreTable& table) {
  Json json = {{"columns", Json::array()}, {"rows", Json::array()}, {"legend", table.legend}};
  for (const auto& column : table.columns) json["columns"].push_back(column_title(column));
  for (const ScoreTable::Row& row : table.rows) {
    Json cells = Json::array();
    for (const ScoreTable::Cell& cell : row.cells) {
      cells.push_back({{"text", cell_text(cell, row.metric.decimals)}, {"rank", cell.rank}});
    }
    json["rows"].push_back(
        {{"set", row.set}, {"metric", row_title(row)}, {"cells", std::move(cells)}});
  }
  return json;
}

}  // namespace

std::string to_text(const Study& study, std::size_t width) {
  ScoreTable table = make_score_table(study);
  std::erase_if(table.rows, [](const ScoreTable::Row& row) { return row.is_cost; });
  if (is_plain_comparison(study, table))
    return to_text(study.sets.front(), width) + cost_text(study, width);
  std::string text;
  if (!study.runs.empty())
    text += format_table(run_rows(study), {.width = width, .labels = 2}) + "\n";
  if (!table.rows.empty())
    text += format_table(summary_rows(table), {.width = width, .labels = 2}) + kDirections;
  for (const std::string& line : table.legend) text += line + "\n";
  for (const StudySet& set : study.sets) {
    const auto add = [&](const std::vector<PairedDifference>& differences, const char* unit) {
      if (differences.empty()) return;
      text += fmt::format("\n{}gainst {}, paired by {}\n{}",
                          set.name.empty() ? "A" : set.name + ": a", set.methods.front().method,
                          unit, differences_table(differences, unit, width));
    };
    add(set.differences, "clip");
    add(set.seed_differences, "seed");
    text += comparison_notes(set, set.name.empty() ? "" : set.name + ": ");
  }
  text += cost_text(study, width);
  if (study.settings.empty()) return text;
  return text + "\nSettings that differ\n" + format_table(study.settings, {.width = width});
}

std::string to_json(const Study& study) { return json_text(study_json(study, /*for_page=*/false)); }

std::string to_csv(const Study& study) {
  const bool has_names = !study.sets.front().name.empty();
  std::string text = std::string(kComparisonCsvHeader) + (has_names ? ",set\n" : "\n");
  for (StudySet set : study.sets) {
    for (EvaluationResult& each : set.methods) each.method += method_remarks(study, each.method);
    for (PairedDifference& each : set.differences)
      each.method += method_remarks(study, each.method);
    text += comparison_csv_rows(set, has_names ? "," + csv_field(set.name) : "");
  }
  for (const auto& [metric, values] : study.cost.rows) {
    for (const std::string& method : study.methods) {
      if (!values.contains(method)) continue;
      text += fmt::format("{},{},{},,,,,,{}\n", metric.key,
                          csv_field(method + method_remarks(study, method)), values.at(method).mean,
                          has_names ? "," + cost_set_name(study) : "");
    }
  }
  return text;
}

void write_page(const Study& study, const std::filesystem::path& path) {
  Json json = study_json(study, /*for_page=*/true);
  const ScoreTable table = make_score_table(study);
  if (!is_plain_comparison(study, table) || !study.cost.rows.empty()) {
    json["table"] = table_json(table);
    json["run_curves"] = mean_curves(study.runs);
  }
  report::write_page(json, path);
}

}  // namespace oasis::eval

#include "eval/compare/table_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/files/write_file.h"
#include "eval/compare/markup.h"
#include "eval/compare/score_table.h"
#include "eval/results_csv.h"
#include "oasis/core/error.h"

namespace oasis::eval {
namespace {

/// How a markup language keeps text as text, and marks the two best values.
struct Markup {
  std::string (*escape)(std::string_view);
  const char *best, *second;

  /// Returns the header and the rows. A set is named in its first row.
  std::vector<std::vector<std::string>> cells(const ScoreTable& table) const {
    std::vector<std::vector<std::string>> rows = {{"Dataset", "Metric"}};
    for (const auto& column : table.columns) rows[0].push_back(escape(column_title(column)));
    std::string set;
    for (const ScoreTable::Row& row : table.rows) {
      rows.push_back(
          {std::exchange(set, row.set) == row.set ? "" : escape(row.set), escape(row_title(row))});
      for (const ScoreTable::Cell& cell : row.cells) {
        const char* const form = cell.rank == 1 ? best : cell.rank == 2 ? second : "{}";
        rows.back().push_back(
            fmt::format(fmt::runtime(form), escape(cell_text(cell, row.metric.decimals))));
      }
    }
    for (std::vector<std::string>& row : rows) {
      if (set.empty()) row.erase(row.begin());
    }
    return rows;
  }
};

constexpr Markup kMarkdown{markdown_text, "**{}**", "<ins>{}</ins>"};
constexpr Markup kLatex{latex_text, R"(\textbf{{{}}})", R"(\underline{{{}}})"};

/// The notes of all sets and of the costs, and the sources and caveats of the published values.
std::vector<std::string> table_notes(const Study& study) {
  std::vector<std::string> notes;
  std::map<std::string, std::set<std::string>> methods_by_source;
  std::set<std::string> caveats;
  for (const StudySet& set : study.sets) {
    for (const auto& note : set.notes)
      notes.push_back(set.name.empty() ? note : set.name + ": " + note);
    for (const PublishedRow& row : set.published) {
      methods_by_source[row.source].insert(row.method);
      for (const auto& [key, warning] : row.warnings) {
        if (!set.methods.front().means.contains(key)) continue;
        caveats.insert(fmt::format("the published {}: {}", key, warning));
      }
    }
  }
  for (const auto& [source, methods] : methods_by_source) {
    notes.push_back(fmt::format("{}: {}", fmt::join(methods, ", "), source));
  }
  notes.insert(notes.end(), caveats.begin(), caveats.end());
  notes.insert(notes.end(), study.cost.notes.begin(), study.cost.notes.end());
  return notes;
}

std::string markdown_table(const ScoreTable& table, const std::vector<std::string>& notes) {
  auto rows = kMarkdown.cells(table);
  std::vector<std::string> rule(rows[0].size(), "--:");
  std::fill_n(rule.begin(), rule.size() - table.columns.size(), "---");
  rows.insert(rows.begin() + 1, rule);
  std::string text;
  for (const auto& row : rows) text += fmt::format("| {} |\n", fmt::join(row, " | "));
  for (const auto& lines : {table.legend, notes}) {
    for (const std::string& line : lines) text += fmt::format("\n{}\n", markdown_text(line));
  }
  return text;
}

std::string latex_table(const ScoreTable& table, const std::vector<std::string>& notes) {
  const auto rows = kLatex.cells(table);
  const std::size_t width = rows[0].size(), methods = table.columns.size();
  std::string text = "% Needs \\usepackage{booktabs,graphicx}.\n";
  for (const std::string& note : notes) text += fmt::format("% {}\n", single_line(note));
  text += fmt::format("\\noindent{}%\n", kLatexShrink);
  text += fmt::format("\\begin{{tabular}}{{{}{}}}\n\\toprule\n", std::string(width - methods, 'l'),
                      std::string(methods, 'c'));
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (i == 1 || (i > 1 && table.rows[i - 1].set != table.rows[i - 2].set)) text += "\\midrule\n";
    text += fmt::format("{} \\\\\n", fmt::join(rows[i], " & "));
  }
  text += "\\bottomrule\n";
  for (const std::string& line : table.legend) {
    text += fmt::format("\\multicolumn{{{}}}{{l}}{{\\footnotesize {}}} \\\\\n", width,
                        latex_text(line));
  }
  return text + "\\end{tabular}}\n";
}

/// The numbers are not rounded, and a method with several seeds has a second column. A last
/// column counts the clips of partial means, if there are any.
std::string csv_table(const ScoreTable& table) {
  const auto number = [](double value) {
    return std::isnan(value) ? "," : fmt::format(",{}", value);
  };
  std::string header = "set,metric";
  std::vector<std::string> lines;
  lines.reserve(table.rows.size());
  for (const auto& row : table.rows)
    lines.push_back(csv_field(row.set) + "," + csv_field(row.metric.key));
  for (std::size_t i = 0; i < table.columns.size(); ++i) {
    const bool has_seeds = std::ranges::any_of(
        table.rows, [&](const auto& row) { return !std::isnan(row.cells[i].deviation); });
    const std::string title = column_title(table.columns[i]);
    header += "," + csv_field(title) + (has_seeds ? "," + csv_field(title + " std") : "");
    for (std::size_t n = 0; n < lines.size(); ++n) {
      const ScoreTable::Cell& cell = table.rows[n].cells[i];
      lines[n] += number(cell.mean) + (has_seeds ? number(cell.deviation) : "");
    }
  }
  if (std::ranges::any_of(table.rows, [](const auto& row) { return !row.coverage.empty(); })) {
    header += ",note";
    for (std::size_t n = 0; n < lines.size(); ++n) lines[n] += "," + table.rows[n].coverage;
  }
  return fmt::format("{}\n{}\n", header, fmt::join(lines, "\n"));
}

}  // namespace

void check_table_path(const std::filesystem::path& path) {
  if (path.extension() == ".md" || path.extension() == ".tex" || path.extension() == ".csv") return;
  throw Error(ExitCode::usage,
              fmt::format("--table {}: the name must end in .md, .tex or .csv", path.string()));
}

void write_table(const Study& study, const std::filesystem::path& path) {
  const ScoreTable table = make_score_table(study);
  write_file(path, path.extension() == ".md"    ? markdown_table(table, table_notes(study))
                   : path.extension() == ".tex" ? latex_table(table, table_notes(study))
                                                : csv_table(table));
}

}  // namespace oasis::eval

#pragma once

#include <cmath>
#include <string>
#include <vector>

#include "eval/compare/study.h"

namespace oasis::eval {

/// The means of a study, laid out like Table 1 of the OASIS paper: a row for each set and metric,
/// and a column for each method. Published methods come first, then bicubic. The rows of
/// `Study::cost` come last.
struct ScoreTable {
  struct Column {
    std::string method;
    bool is_published = false;
    bool has_other_frames = false;
    std::string remarks = {};  ///< see `method_remarks`
  };
  struct Cell {
    double mean = NAN;
    double deviation = NAN;  ///< over seeds; NaN for one seed
    int rank = 0;            ///< 1 or 2 if no or one printed value is better, or else 0
  };
  struct Row {
    std::string set;
    MetricInfo metric;
    std::vector<Cell> cells;
    std::string coverage = {};  ///< "2 of 3 clips"; empty if the means cover the whole set
    bool is_cost = false;
  };
  std::vector<Column> columns;
  std::vector<Row> rows;
  std::vector<std::string> legend;  ///< explains the signs ±, * and †, as far as they occur
};

ScoreTable make_score_table(const Study& study);

/// Returns what stands in place of a set's name beside the costs, which cover all sets.
std::string cost_set_name(const Study& study);

/// Returns what must follow the name of `method` in a table, such as " (unfinished, step 20)" or
/// " (runs differ in optimizer.lr)". It is usually empty.
std::string method_remarks(const Study& study, const std::string& method);

/// Returns the method's name with the signs that the legend explains, and its remarks.
std::string column_title(const ScoreTable::Column& column);

/// Returns the metric's label with an arrow, and the row's `coverage`.
std::string row_title(const ScoreTable::Row& row);

/// Returns "MEAN ± DEVIATION", the mean alone, or "-".
std::string cell_text(const ScoreTable::Cell& cell, int decimals);

}  // namespace oasis::eval

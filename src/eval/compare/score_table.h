#pragma once

#include <cmath>
#include <string>
#include <vector>

#include "eval/compare/study.h"

namespace oasis::eval {

/// The means of a study, laid out like Table 1 of the OASIS paper: a row for each set and metric,
/// and a column for each method. Published methods come first, then bicubic.
struct ScoreTable {
  struct Column {
    std::string method;
    bool is_published = false;
    bool has_other_frames = false;
  };
  struct Cell {
    double mean = NAN;
    double deviation = NAN;  ///< over seeds; NaN for one seed
    int rank = 0;            ///< 1 for the best printed value, 2 for the second best, or else 0
  };
  struct Row {
    std::string set;
    MetricInfo metric;
    std::vector<Cell> cells;
  };
  std::vector<Column> columns;
  std::vector<Row> rows;
  std::vector<std::string> legend;  ///< explains the signs ±, * and †, as far as they occur
};

ScoreTable make_score_table(const Study& study);

/// Returns the method's name with the signs that the legend explains.
std::string column_title(const ScoreTable::Column& column);

/// Returns "MEAN ± DEVIATION", the mean alone, or "-".
std::string cell_text(const ScoreTable::Cell& cell, int decimals);

}  // namespace oasis::eval

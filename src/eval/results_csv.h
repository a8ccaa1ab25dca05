#pragma once

#include <string>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// Escapes `text` as a CSV field (RFC 4180). Text that a spreadsheet would run as a formula is
/// prefixed with an apostrophe.
std::string csv_field(const std::string& text);

inline constexpr const char* kComparisonCsvHeader =
    "metric,method,mean,mean_difference,low,high,wins,clips,mean_clips";

/// The lines below `kComparisonCsvHeader`, each of which ends in `suffix`.
std::string comparison_csv_rows(const Comparison& comparison, const std::string& suffix);

}  // namespace oasis::eval

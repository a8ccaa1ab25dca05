#pragma once

#include <filesystem>
#include <string>

#include "oasis/eval/results.h"

namespace oasis::eval {

/// The results as JSON. Numbers that JSON does not have are the texts "inf", "-inf" and "nan".
std::string to_json(const EvaluationResult& result, bool with_pictures = false);

/// The inverse. Throws `oasis::Error` (unreadable_input) that names `file` if it is not such a
/// file.
EvaluationResult read_results(const std::filesystem::path& file);

/// The results of every method, the differences and wins.
std::string to_json(const Comparison& comparison);

/// One line a clip, one column a metric, and the means last. Texts are quoted where needed, and one
/// that a spreadsheet would run as a formula has an apostrophe before it. A mean over only some
/// clips adds a last column, `KEY_clips`, with their number.
std::string to_csv(const EvaluationResult& result);

/// One line for each metric and method: its mean, and the mean difference from the first method
/// with its interval, wins and clips. The last column counts the clips of the mean.
std::string to_csv(const Comparison& comparison);

/// Tables for reading in a terminal: clips, means, what is missing, published rows and the
/// protocol; or means, differences with intervals, wins.
std::string to_text(const EvaluationResult& result);
std::string to_text(const Comparison& comparison);

/// A self-contained page that shows the same, and the pictures. Throws `oasis::Error` (failed).
void write_page(const EvaluationResult& result, const std::filesystem::path& path);
void write_page(const Comparison& comparison, const std::filesystem::path& path);

}  // namespace oasis::eval

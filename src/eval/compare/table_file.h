#pragma once

#include <filesystem>

#include "eval/compare/study.h"

namespace oasis::eval {

/// Throws `oasis::Error` (usage) unless `path` ends in .md, .tex or .csv.
void check_table_path(const std::filesystem::path& path);

/// Writes the table of a study as Markdown, LaTeX (booktabs) or CSV, by the extension of `path`.
void write_table(const Study& study, const std::filesystem::path& path);

}  // namespace oasis::eval

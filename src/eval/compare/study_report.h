#pragma once

#include <cstddef>
#include <filesystem>
#include <string>

#include "eval/compare/study.h"

// The reports of `--compare`. For one unnamed set without seeds or runs, they are those of a
// `Comparison`.
namespace oasis::eval {

/// Tables for a terminal of `width` columns. 0 means no limit.
std::string to_text(const Study& study, std::size_t width);

/// The JSON of a `Comparison`, in which `methods`, `differences` and `seed_differences` hold the
/// entries of all sets, each with its `set`. It also has `runs` and `settings`.
std::string to_json(const Study& study);

/// The CSV of a `Comparison`, with a last column `set` if the sets have names. A method's name is
/// followed by its remarks.
std::string to_csv(const Study& study);

/// Writes a self-contained page, which also overlays the curves of the runs.
void write_page(const Study& study, const std::filesystem::path& path);

}  // namespace oasis::eval

#pragma once

#include <filesystem>
#include <set>

#include "eval/compare/figure_crops.h"

namespace oasis::eval {

/// Throws `oasis::Error` (usage) unless `path` ends in .png or names a folder.
void check_figure_path(const std::filesystem::path& path);

/// Writes one PNG: the whole frame with the box marked, and beside it the labelled crops, enlarged
/// without smoothing, above their temporal profiles. A folder instead gets frame.png, and
/// crop-LABEL.png and profile-LABEL.png at their own size and bit depth, and figure.tex with the
/// images figure-N.png that it lays out. Throws as `check_figure_files` does for `inputs`, before
/// it writes anything.
void write_figure(const FigureCrops& crops, const std::filesystem::path& path,
                  const std::set<std::filesystem::path>& inputs);

}  // namespace oasis::eval

#pragma once

#include <filesystem>

#include "eval/compare/figure_crops.h"

namespace oasis::eval {

/// Throws `oasis::Error` (usage) unless `path` ends in .png or names a folder.
void check_figure_path(const std::filesystem::path& path);

/// Writes one PNG: the whole frame with the box marked, and beside it the labelled crops, enlarged
/// without smoothing, above their temporal profiles. A folder instead gets frame.png, and
/// crop-LABEL.png and profile-LABEL.png at their own size and bit depth.
void write_figure(const FigureCrops& crops, const std::filesystem::path& path);

}  // namespace oasis::eval

#pragma once

#include <filesystem>
#include <set>
#include <vector>

#include "eval/compare/figure_crops.h"
#include "eval/compare/sources.h"

namespace oasis::eval {

/// Lists the clips of a comparison: all that the results of `sources` name, on every set and for
/// every seed, and those in the folders of `request`.
std::set<std::filesystem::path> list_compared_clips(const std::vector<Source>& sources,
                                                    const FigureRequest& request);

/// Throws `oasis::Error` (usage) if one of a figure's `files` is one of `inputs`, by any name or
/// symbolic link, or lies among the frames of one that is an image sequence.
void check_figure_files(const std::vector<std::filesystem::path>& files,
                        const std::set<std::filesystem::path>& inputs);

}  // namespace oasis::eval

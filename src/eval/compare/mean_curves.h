#pragma once

#include <nlohmann/json_fwd.hpp>
#include <vector>

#include "eval/compare/study.h"

namespace oasis::eval {

/// Reads the runs' log.csv for a page that overlays their curves. Returns a list with the `name` of
/// each logged value, its `steps`, and `series` of a `method` and its `values` at those steps.
///
/// A value is the mean over the method's seeds, and null unless all of them have logged that step.
/// A long curve is first averaged over stretches of 10, 100, ... entries.
nlohmann::ordered_json mean_curves(const std::vector<ComparedRun>& runs);

}  // namespace oasis::eval

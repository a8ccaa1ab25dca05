#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oasis/routing/assignment.h"

// Helpers shared by the built-in assignment policies. All checks throw `oasis::Error`.

namespace oasis::routing {

/// Checks that there is at least one pattern, that none is repeated, and that none is "global".
void check_candidates(const std::vector<std::string>& patterns);

/// Checks the conditions documented on `AssignmentProblem`.
void check_problem(const AssignmentProblem& problem);

/// Checks that `value` is in [0, 1].
void check_fraction(const char* name, double value);

/// How many of `heads` heads stay global: ceil(rho * heads), where a product that is a rounding
/// error above an integer counts as that integer.
std::int64_t global_heads(double rho, std::int64_t heads);

}  // namespace oasis::routing

#pragma once

#include "oasis/routing/assignment.h"

namespace oasis::cli {

/// What a user can do when routing runs out of memory.
inline constexpr const char* kRouteMemoryHint = "choose a smaller --crop or fewer --frames";

/// Does the work of `route_main`, but throws errors instead of printing them.
int run_route(int argc, char** argv, const routing::AssignmentPolicy& policy);

}  // namespace oasis::cli

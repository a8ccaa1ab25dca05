#pragma once

#include "infer/memory/memory_plan.h"
#include "infer/run/models.h"

namespace oasis::jobs {

/// Evaluates the attention patterns that head maps define by expressions on one frame of the
/// planned tiles. A scene of one frame, which may come hours into a video, has that grid. Throws
/// `oasis::Error` (usage) if a pattern fails there.
void try_defined_patterns(const infer::Models& models, const infer::MemoryPlan& plan);

}  // namespace oasis::jobs

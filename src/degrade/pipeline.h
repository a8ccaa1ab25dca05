#pragma once

#include "degrade/frames.h"
#include "degrade/options.h"
#include "degrade/plan.h"
#include "oasis/degrade/pipeline.h"

namespace oasis::degrade {

/// A clip and its degraded partner.
struct DegradedClip {
  Frames hq;  ///< what the model should give: the input itself, or sharpened (CV_32FC3) with `usm`
  Frames lq;  ///< CV_8UC3, HQ size / scale
};

}  // namespace oasis::degrade

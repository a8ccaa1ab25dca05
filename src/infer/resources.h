#pragma once

#include <c10/core/Device.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/scene_model.h"
#include "oasis/model/clip_model.h"

namespace oasis::infer {

/// Threads for the stages that run at the same time.
struct ThreadShares {
  int model = 1;   ///< tensor work
  int reader = 1;  ///< decoding, and conversion to RGB
};

/// Shares out `threads` (0: see `thread_count`). A network is what takes the time: it gets all, and
/// the reader, which fills its gaps, a quarter. Interpolation takes less time than decoding: both
/// get half. Copies of the model on the CPU, one for each time that `devices` names it, divide what
/// is its.
ThreadShares share_threads(int threads, bool network, const std::vector<c10::Device>& devices);

}  // namespace oasis::infer

#pragma once

#include "nn/cuda/trial.h"

/// The self-check of the kernels in frame_kernels.h.
namespace oasis::frame_ops {

using nn::self_check::Trial;

void check_yuv420(Trial& trial);
void check_color_fix(Trial& trial);
void check_overflow_guard(Trial& trial);

}  // namespace oasis::frame_ops

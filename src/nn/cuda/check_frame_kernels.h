#pragma once

#include "nn/cuda/trial.h"

/// The self-check of the kernels in frame_kernels.h.
namespace oasis::nn::self_check {

void check_yuv420(Trial& trial);
void check_color_fix(Trial& trial);
void check_conv_epilogue(Trial& trial);
void check_pixel_shuffle(Trial& trial);
void check_overflow_guard(Trial& trial);

}  // namespace oasis::nn::self_check

#pragma once

#include "nn/cuda/trial.h"

/// The self-check of the kernels in conv_kernels.h.
namespace oasis::nn::self_check {

void check_conv_epilogue(Trial& trial);
void check_pixel_shuffle(Trial& trial);

}  // namespace oasis::nn::self_check

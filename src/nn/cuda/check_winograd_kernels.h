#pragma once

#include "nn/cuda/trial.h"

/// The self-check of the kernels in winograd_kernels.h.
namespace oasis::nn::self_check {

void check_temporal_winograd(Trial& trial);

}  // namespace oasis::nn::self_check

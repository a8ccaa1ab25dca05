#pragma once

#include "nn/cuda/trial.h"

/// The self-check of the kernels in row_gradients.h.
namespace oasis::nn::self_check {

void check_modulated_norm_backward(Trial& trial);
void check_norm_rope_backward(Trial& trial);
void check_gated_residual_backward(Trial& trial);

}  // namespace oasis::nn::self_check

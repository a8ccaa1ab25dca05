#pragma once

#include "nn/cuda/trial.h"

namespace oasis::nn::self_check {

void check_optical_flow(Trial& trial);
void check_stabiliser(Trial& trial);

}  // namespace oasis::nn::self_check

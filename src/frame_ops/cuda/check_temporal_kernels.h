#pragma once

#include "nn/cuda/trial.h"

namespace oasis::frame_ops {

using nn::self_check::Trial;

void check_optical_flow(Trial& trial);
void check_stabiliser(Trial& trial);

}  // namespace oasis::frame_ops

// Defines each function of the header, so that no kernel is ever enabled.
#pragma GCC diagnostic ignored "-Wunused-parameter"
#define OASIS_FRAME_CUDA \
  { return {}; }
#include "frame_ops/custom_kernels.h"

namespace oasis::frame_ops {

std::string recheck_kernels(c10::Device) { return "built without CUDA"; }

}  // namespace oasis::frame_ops

#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

constexpr int kLeastFlowSide = 9;
/// Each pair needs two slots along z of the CUDA grid, which is limited to 65535.
constexpr int kMostFlowPairs = 32767;

/// The operands of `optical_flow`. All arrays are contiguous.
struct FlowProblem {
  int pairs = 0, height = 0, width = 0;
  int reduction = 2;            ///< downscaling factor of the finest level that is searched: 1 or 2
  const float* here = nullptr;  ///< `[pairs, height, width]`, luma from 0 to 255
  const float* there = nullptr;  ///< the second image of each pair, in the format of `here`
  float* flow = nullptr;         ///< `[pairs, 2, height, width]`: (dx, dy) from `here` to `there`
  float* workspace = nullptr;    ///< scratch memory of `optical_flow_workspace()` floats
};

/// Returns the number of floats in the workspace, about 6 per pixel of the finest level. Only the
/// sizes in `problem` are read.
std::int64_t optical_flow_workspace(const FlowProblem& problem);

/// Estimates optical flow by dense inverse search (DIS), in five launches per pyramid level plus
/// one. Throws `std::runtime_error` for sizes beyond the limits above.
void optical_flow(const FlowProblem& problem, Stream stream);

}  // namespace oasis::kernels

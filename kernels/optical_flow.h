#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

constexpr int kLeastFlowSide = 9;
constexpr int kMostFlowPairs = 32767;  ///< two images each, along z of a grid

/// All arrays are contiguous.
struct FlowProblem {
  int pairs = 0, height = 0, width = 0;
  int reduction = 2;  ///< the finest level that is searched is the frame divided by this, 1 or 2
  const float* here = nullptr;   ///< `[pairs, height, width]`, luma from 0 to 255
  const float* there = nullptr;  ///< likewise
  float* flow = nullptr;         ///< `[pairs, 2, height, width]`: (dx, dy) from `here` to `there`
  float* workspace = nullptr;    ///< `optical_flow_workspace` values
};

/// Depends on the sizes alone: about 6 values for each pixel of the finest level.
std::int64_t optical_flow_workspace(const FlowProblem& problem);

/// Dense inverse search, in five launches for each level of the pyramid and one more. Throws
/// `std::runtime_error` for sizes beyond the limits above.
void optical_flow(const FlowProblem& problem, Stream stream);

}  // namespace oasis::kernels

#pragma once

#include "oasis/flow/dis_flow.h"

/// The two steps of `DisFlow::estimate`, for callers that keep a frame's luma for the next pair.
namespace oasis::flow {

/// BT.601 luma of frames `[..., 3, H, W]` in [-1, 1], from 0 to 255 in whole steps: `[..., H, W]`.
at::Tensor dis_luma(const at::Tensor& frames);

/// The flows of such luma, `[T, H, W]` or `[B, T, H, W]`. With OpenCV on the CPU, it may be uint8.
ClipFlows dis_flows(const at::Tensor& luma);

}  // namespace oasis::flow

#pragma once

#include <cstdint>

#include "flow/flow_estimator.h"
#include "flow/raft_network.h"
#include "oasis/flow/raft.h"

namespace oasis::flow {

/// Pixels repeated at each side.
struct FlowPadding {
  std::int64_t left = 0;
  std::int64_t right = 0;
  std::int64_t top = 0;
  std::int64_t bottom = 0;
};

/// The padding of a picture of this size.
FlowPadding plan_padding(std::int64_t rows, std::int64_t cols, PadMode mode);

/// Repeats the edge pixels of `[N, C, H, W]`.
at::Tensor pad_edges(const at::Tensor& picture, const FlowPadding& padding);

/// The inverse of `pad_edges`, for pictures and flows.
at::Tensor crop_padding(const at::Tensor& padded, const FlowPadding& padding);

/// What both directions of all pairs share: one frame's feature maps.
struct Raft::Features {
  at::Tensor map;      ///< [N, C, h, w]
  at::Tensor context;  ///< [N, hidden + context, h, w]
};

/// RAFT's convex upsampling by 8: each pixel mixes its 3x3 neighbourhood (zeros outside). flow
/// `[N, 2, h, w]`, mask logits `[N, 576, h, w]` -> `[N, 2, 8h, 8w]`.
at::Tensor upsample_convex(const at::Tensor& flow, const at::Tensor& mask);

}  // namespace oasis::flow

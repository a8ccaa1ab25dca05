#pragma once

#include <ATen/core/Tensor.h>

#include "oasis/flow/warp.h"

namespace oasis::losses {

/// How the losses of the frame pairs are reduced to one value.
enum class PairReduction {
  sum_pairs,   ///< the sum over frame pairs of the mean over pixels (the paper's eq. 10)
  mean_pairs,  ///< the mean over all 2 (T - 1) frame pairs, counting both directions
};

/// Which pixels contribute to the loss.
enum class OcclusionMask {
  none,              ///< all pixels, as in the paper
  forward_backward,  ///< only pixels where the forward and backward flows cancel out
};

struct WarpLossOptions {
  flow::WarpPadding padding = flow::WarpPadding::border;
  PairReduction reduction = PairReduction::sum_pairs;
  OcclusionMask occlusion = OcclusionMask::none;
};

/// The OASIS paper's temporal loss (eq. 10): the L1 distance between each predicted frame and its
/// predicted neighbours, warped onto it with the ground truth's optical flow. `pred` is
/// `[B, 3, T, H, W]`. Both flows are `[B, T-1, 2, H, W]`: `flow_forward` from frame t to t+1,
/// `flow_backward` from t+1 to t. Returns a scalar, which is zero for T = 1 (the flows may then be
/// undefined). No gradient reaches the flows or the occlusion mask.
at::Tensor warp_loss(const at::Tensor& pred, const at::Tensor& flow_forward,
                     const at::Tensor& flow_backward, const WarpLossOptions& options = {});

/// Returns a bool mask `[N, 1, H, W]` of the pixels where `flow` is consistent with `opposite`
/// (both `[N, 2, H, W]`): |f + w|^2 < 0.01 (|f|^2 + |w|^2) + 0.5, where f is `flow` and w is
/// `opposite` warped with zero padding.
at::Tensor consistent_flow(const at::Tensor& flow, const at::Tensor& opposite);

}  // namespace oasis::losses

#pragma once

#include <ATen/core/Tensor.h>

#include "nn/conv/picture_conv.h"

namespace oasis::nn {

/// What follows a convolution, as `PictureConv` describes it. Images are `[H, W, O]`.
struct EpilogueOperands {
  at::Tensor sums;
  at::Tensor out;          ///< may be `sums` or `residual`
  at::Tensor bias = {};    ///< `[O]`; optional, as are the other tensors
  at::Tensor slopes = {};  ///< `[O]`
  double slope = 1;        ///< of all channels, without `slopes`
  ConvActivation activation = ConvActivation::prelu;
  at::Tensor residual = {};
  at::Tensor again = {};
};

}  // namespace oasis::nn

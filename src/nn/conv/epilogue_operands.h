#pragma once

#include <ATen/core/Tensor.h>

#include "nn/conv/picture_conv.h"

namespace oasis::nn {

/// The operands of the bias, activation and residual that follow a convolution (see `PictureConv`).
/// Images are `[H, W, O]`.
struct EpilogueOperands {
  at::Tensor sums;
  at::Tensor out;          ///< may alias `sums` or `residual`
  at::Tensor bias = {};    ///< `[O]`; this and the tensors below are optional
  at::Tensor slopes = {};  ///< `[O]`
  double slope = 1;        ///< the negative slope of all channels if `slopes` is undefined
  ConvActivation activation = ConvActivation::prelu;
  at::Tensor residual = {};
  at::Tensor again = {};
};

}  // namespace oasis::nn

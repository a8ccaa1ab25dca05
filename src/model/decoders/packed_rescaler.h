#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

#include "nn/conv/picture_conv.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::model {

/// A rescaler's upscaling for inference on a CPU, with the convolutions of the per-frame networks.
class PackedRescaler {
 public:
  /// `parameters`: the weight and bias of each layer, in order.
  PackedRescaler(const nn::NamedTensors& parameters, double negative_slope);

  /// `[3, h, w]` -> `result` `[3, 4h, 4w]`, both float32.
  void upscale(const at::Tensor& frame, const at::Tensor& result) const;

 private:
  c10::ScalarType precision_;
  at::Tensor bicubic_;  ///< `[48, 3, 5, 5]`: bicubic x4 as a convolution before the pixel shuffle
  std::vector<nn::PictureConv> convs_;
};

}  // namespace oasis::model

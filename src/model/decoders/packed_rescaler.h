#pragma once

#include <ATen/core/Tensor.h>

#include <vector>

#include "nn/conv/picture_conv.h"
#include "oasis/nn/named_tensors.h"

namespace oasis::model {

/// Runs the rescaler's x4 upscaling for CPU inference, with the prepacked convolutions
/// (`nn::PictureConv`) that the per-frame networks use.
class PackedRescaler {
 public:
  /// `parameters`: the weight and bias of each layer, in order.
  PackedRescaler(const nn::NamedTensors& parameters, double negative_slope);

  /// Upscales `frame` `[3, h, w]` into `result` `[3, 4h, 4w]`. Both are float32.
  void upscale(const at::Tensor& frame, const at::Tensor& result) const;

 private:
  c10::ScalarType precision_;
  at::Tensor bicubic_;  ///< `[25, 16]`: the weight of each of 5x5 taps in each output subpixel
  std::vector<nn::PictureConv> convs_;
};

}  // namespace oasis::model

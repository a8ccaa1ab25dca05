#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <string>
#include <vector>

#include "nn/parameter_store.h"

namespace oasis::model {

/// TAEHV's residual block, which sees each frame beside the one before:
/// ReLU(conv4(ReLU(conv2(ReLU(conv0(x_t, x_{t-1}))))) + x_t), x_{-1} = 0.
class MemBlock {
 public:
  /// `negative_slope`: of the activations; 0 is ReLU.
  MemBlock(nn::ParameterStore& store, const std::string& name, std::int64_t width,
           double negative_slope = 0);

  /// frames `[B*T, C, H, W]`, T fastest. `memory` `[B, 1, C, H, W]` is the frame before them (zeros
  /// if undefined) and becomes the last of them. `motion` as in `beside_the_frame_before`.
  at::Tensor forward(const at::Tensor& frames, std::int64_t batch, at::Tensor& memory,
                     const at::Tensor& motion = {}) const;

  /// `forward` without motion. With `uses_video_conv` and ReLU, it is a causal convolution that
  /// reads each frame and the one before without joining them.
  at::Tensor forward_causal(const at::Tensor& frames, std::int64_t batch, at::Tensor& memory) const;

 private:
  double negative_slope_;
  std::vector<at::Tensor> weights_;
  std::vector<at::Tensor> biases_;
};

}  // namespace oasis::model

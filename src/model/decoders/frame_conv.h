#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::model {

/// Whether the tiny decoders convolve these frames by `nn::video_conv`: in float32 on a CPU,
/// outside of training.
bool uses_video_conv(const at::Tensor& frames);

struct FrameConvOptions {
  bool upsample = false;  ///< upsample x2 (nearest neighbour) before the convolution
  bool relu = false;      ///< apply a ReLU after it
};

/// A 3x3 convolution of `frames` `[N, C, H, W]` with zero padding. `bias` may be undefined. With
/// `uses_video_conv`, the upsampling and the ReLU are folded into the convolution.
at::Tensor frame_conv(const at::Tensor& frames, const at::Tensor& weight, const at::Tensor& bias,
                      FrameConvOptions options = {});

}  // namespace oasis::model

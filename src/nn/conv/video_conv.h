#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace oasis::nn {

/// The input of `video_conv`: consecutive frames, which need not be in one tensor.
struct VideoFrames {
  /// Each `[B, C, frames, H, W]`, oldest first. Read in place if they are channels_last_3d and C is
  /// a multiple of 16.
  std::vector<at::Tensor> parts;
  std::int64_t context = 0;  ///< leading frames that are only read, and get no output frame
  bool upsample = false;     ///< convolve their nearest-neighbour x2 upsampling instead
};

/// Whether `video_conv` supports the device and dtype of x: float32 on a CPU with AVX2.
bool supports_video_conv(const at::Tensor& x);

/// A convolution that is 3x3 with zero padding in space and causal in time, by Winograd F(4x4,
/// 3x3). Output frame t sees input frames t - K + 1 to t; those before the first are zero and cost
/// nothing. Each input frame is transformed once for its K taps, which are summed before the
/// inverse transform. Not differentiable. The result does not depend on the number of threads.
///
/// weight `[O, C, K, 3, 3]`, bias `[O]`. `residual` is undefined or is added to the result, which
/// is `[B, O, frames - context, H, W]` in channels_last_3d.
///
/// Memory, all freed on return: `video_conv_filter_bytes`, and one block of transformed tiles per
/// thread. Together the blocks take at most about 9/4 of the (upsampled) input or the result,
/// whichever is larger.
at::Tensor video_conv(const VideoFrames& input, const at::Tensor& weight, const at::Tensor& bias,
                      const at::Tensor& residual = {});

/// Bytes of the transformed filters of one call: four times the weight.
std::int64_t video_conv_filter_bytes(std::int64_t in, std::int64_t out, std::int64_t taps);

}  // namespace oasis::nn

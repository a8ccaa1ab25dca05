#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

namespace oasis::nn {

class VideoConvFilters;

/// The input of `video_conv`: consecutive frames, which need not be in one tensor.
struct VideoFrames {
  /// Tensors `[B, C, frames, H, W]`, oldest first. They are read without a copy if they are
  /// channels_last_3d and C is a multiple of 16. Parts may be stored in bf16, except with `relu`.
  std::vector<at::Tensor> parts;
  std::int64_t context = 0;  ///< the number of leading frames that are read but get no output
  bool upsample = false;     ///< upsample the frames x2 (nearest neighbour) before convolving
  /// With 2 or 4, Winograd F(`group`, 3) along time computes that many output frames together,
  /// counted from the last. A frame's rounding then depends on the later frames of its group.
  std::int64_t group = 1;
};

/// Whether `video_conv` supports the device and dtype of x: float32 on a CPU with AVX2.
bool supports_video_conv(const at::Tensor& x);

/// With false, `video_conv` ignores `VideoFrames::group` in the whole process. The default is true.
void set_video_conv_temporal_winograd(bool enabled);

/// A convolution that is 3x3 with zero padding in space and causal in time, by Winograd F(4x4,
/// 3x3). Output frame t sees input frames t - K + 1 to t; those before the first are zero. Not
/// differentiable. The result depends neither on the number of threads nor on how a video is split
/// between groups.
///
/// weight `[O, C, K, 3, 3]`, bias `[O]`. `residual` is undefined or is added to the result, which
/// is `[B, O, frames - context, H, W]` in channels_last_3d. `relu` applies before the residual is
/// added, and needs a `group` of 1.
///
/// Temporary memory, all freed on return, is `video_conv_filter_bytes` plus one block of
/// transformed tiles per thread. Together the blocks take at most about 9/4 of the size of the
/// (upsampled) input or the result, whichever is larger. That factor is 27/8 for a `group` of 4,
/// and 9/2 for a `group` of 2.
at::Tensor video_conv(const VideoFrames& input, const at::Tensor& weight, const at::Tensor& bias,
                      const at::Tensor& residual = {}, bool relu = false);

/// The frame counts and options of a `VideoFrames`, without its tensors.
struct VideoFramesLayout {
  std::vector<std::int64_t> part_frames;
  std::int64_t context = 0;
  bool upsample = false;
  std::int64_t group = 1;
};

VideoFramesLayout layout_of(const VideoFrames& input);

/// Returns the gradient of each part of `video_conv`'s input, given the gradient of its result. It
/// takes as many multiplications as the forward pass.
std::vector<at::Tensor> video_conv_input_gradients(const at::Tensor& gradient,
                                                   const VideoFramesLayout& input,
                                                   const at::Tensor& weight);

/// The 2-D form of `video_conv`, for images `[N, C, H, W]`. The caller owns `filters`, which have
/// one temporal tap. The result is channels last, has as many channels as `bias`, and goes through
/// a ReLU if `relu` is set.
at::Tensor image_conv(const at::Tensor& images, const VideoConvFilters& filters,
                      const at::Tensor& bias, bool relu);

/// Returns the size of the transformed filters for 3 temporal taps and whole groups of frames. It
/// is at most eight times the size of the weight.
std::int64_t video_conv_filter_bytes(std::int64_t in, std::int64_t out);

/// Returns an upper bound of the size of all threads' blocks, for such a convolution.
std::int64_t video_conv_block_bytes(std::int64_t channels);

}  // namespace oasis::nn

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

/// Temporal stabilisation of one frame (docs/temporal-consistency.md). It uses fused loops on the
/// CPU, the kernels of kernels/stabiliser.h on CUDA, and otherwise LibTorch's operators. Tensors
/// are float32. No function synchronises with the GPU, and CPU results are bit-identical for any
/// number of threads.
namespace oasis::frame_ops {

/// Motion-compensated running averages of the source and the output. Both use the same optical flow
/// and blend weights.
struct StabiliserHistory {
  at::Tensor source;  ///< `[3, h, w]`
  at::Tensor output;  ///< `[3, scale * h, scale * w]`: the last stabilised frame
};

/// Returns the luma of two RGB frames `[3, h, w]`, rounded to integers from 0 to 255, as input for
/// optical flow. The result `[2, 1, height, width]` must be at least as large as the frames, and is
/// padded by repeating their last row and column.
at::Tensor luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                     std::int64_t width);

/// Stabilises `upscaled`, and returns the updated history in new tensors. `source` is in [0, 1],
/// and `upscaled` is clamped to that range as it is read. `motion` `[2, h, w]` is the optical flow
/// from `source` to the history. Throws `oasis::Error` if the sizes do not match.
StabiliserHistory stabilise(const StabiliserHistory& history, const at::Tensor& source,
                            const at::Tensor& upscaled, const at::Tensor& motion);

/// Estimates the noise in the difference of two aligned CPU frames `[3, h, w]`: the median distance
/// of a pixel from the mean of its 3x3 neighbourhood, in the worst channel. Fades, and changes that
/// cover less than half of the frame, do not count as noise.
float noise_level(const at::Tensor& first, const at::Tensor& second);

/// Returns whether `stabilise` runs fused on `device`, and so needs no output-sized temporaries.
bool stabilises_fused(c10::Device device, std::int64_t scale);

}  // namespace oasis::frame_ops

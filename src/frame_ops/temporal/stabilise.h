#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

/// The stabiliser's work on one frame (docs/temporal-consistency.md): fused loops on the CPU, the
/// kernels of kernels/stabiliser.h on CUDA, and otherwise LibTorch's operators. Tensors are
/// float32. Nothing waits for a GPU, and the CPU gives the same bits with any number of threads.
namespace oasis::frame_ops {

/// Running averages with the same motion and weights.
struct StabiliserHistory {
  at::Tensor source;  ///< `[3, h, w]`
  at::Tensor output;  ///< `[3, scale * h, scale * w]`: the last stabilised frame
};

/// The luma of two RGB frames `[3, h, w]` in whole steps from 0 to 255, as optical flow takes it:
/// `[2, 1, height, width]`, at least as large as the frames, whose last row and column are
/// repeated.
at::Tensor luma_pair(const at::Tensor& first, const at::Tensor& second, std::int64_t height,
                     std::int64_t width);

/// The next history, in new tensors. `source` is in [0, 1]; `upscaled` is read as clamped to that.
/// `motion` `[2, h, w]` says where each pixel of `source` lies in the history. Throws
/// `oasis::Error` if the sizes do not match.
StabiliserHistory stabilise(const StabiliserHistory& history, const at::Tensor& source,
                            const at::Tensor& upscaled, const at::Tensor& motion);

/// The noise in the difference of two aligned frames `[3, h, w]` on the CPU: the median distance of
/// a pixel from the mean of its 3x3 neighbourhood, in the worst channel. Fades, and changes that
/// cover less than half of the frame, do not count as noise.
float noise_level(const at::Tensor& first, const at::Tensor& second);

/// Whether `stabilise` needs no temporaries of the output's size on `device`.
bool stabilises_fused(c10::Device device, std::int64_t scale);

}  // namespace oasis::frame_ops

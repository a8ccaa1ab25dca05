#pragma once

#include <ATen/core/Tensor.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nn/conv/fp16_winograd_layer.h"
#include "nn/conv/video_conv.h"
#include "nn/parameter_store.h"

namespace oasis::model {

/// What a causal network carries from one part of a video to the next: for each causal layer, in
/// the order of execution, the last frames of its input. An empty stream is the start of a video.
struct CausalStream {
  /// `[B, C, f, H, W]`, f no more than the layer looks back; what is not there yet counts as zero.
  std::vector<at::Tensor> slots;
  std::size_t cursor = 0;  ///< the slot that the next causal layer takes
  bool at_start = true;    ///< the next part holds frame 0
  /// At the layer that runs. Winograd along time groups no more frames, so that a later latent
  /// frame cannot change the rounding of earlier frames.
  std::int64_t frames_per_latent = 1;
  bool bf16_caches = false;  ///< see `WanVaeDecoder::allow_bf16_caches`

  at::Tensor& next_slot();
};

/// RMS norm over the channels (L2 norm clamped at 1e-12, times sqrt(C) * gamma) followed by SiLU.
class NormSilu {
 public:
  NormSilu(nn::ParameterStore& store, const std::string& name, std::int64_t channels);

  /// x `[B, C, T, H, W]` -> the same shape.
  at::Tensor forward(const at::Tensor& x) const;
  /// The same of a float32 x on the CPU, rounded to bf16. Not differentiable.
  at::Tensor forward_to_bf16(const at::Tensor& x) const;
  /// The same of x + `bias` `[C]` (or undefined), written behind `before` frames, which are `slot`
  /// and, in front of it, zeros; result `[B, C, before + T, H, W]`. Outside of training one pass
  /// over memory, on the CPU and on GPUs.
  at::Tensor forward_behind(const at::Tensor& slot, std::int64_t before, const at::Tensor& x,
                            const at::Tensor& bias) const;

  /// Whether gradients will pass through `x`, and a kernel computes them.
  bool has_fused_gradient(const at::Tensor& x) const;
  /// For such an x: `forward_behind` without a bias. `slot` then becomes the last `kept` frames of
  /// the result, which only one convolution may read.
  at::Tensor forward_fused(at::Tensor& slot, std::int64_t before, std::int64_t kept,
                           const at::Tensor& x) const;

  const at::Tensor& gamma() const { return gamma_; }

 private:
  at::Tensor gamma_;
};

/// Causal 3-D convolution: zeros on both sides in space, the previous frames (zeros at the start)
/// on the left in time. Wan2.1 `vae.py`, CausalConv3d with stride 1.
class CausalConv3d {
 public:
  CausalConv3d(nn::ParameterStore& store, const std::string& name, std::int64_t in,
               std::int64_t out, std::int64_t kernel_t, std::int64_t kernel_s);

  /// x `[B, in, T, H, W]` -> `[B, out, T, H, W]`; with `norm`, of norm(x). `residual` is
  /// undefined or is added to the result.
  at::Tensor forward(at::Tensor x, CausalStream& stream, const NormSilu* norm = nullptr,
                     const at::Tensor& residual = {}) const;

  /// Of norm(x + `x_bias`), or of x without a norm, and without this layer's own bias: for callers
  /// whose next pass over the result adds it.
  at::Tensor forward_unbiased(at::Tensor x, const at::Tensor& x_bias, const NormSilu* norm,
                              CausalStream& stream) const;

  const at::Tensor& weight() const { return weight_; }
  const at::Tensor& bias() const { return bias_; }

 private:
  at::Tensor run(at::Tensor x, const at::Tensor& x_bias, const NormSilu* norm,
                 const at::Tensor& bias, CausalStream& stream) const;
  /// `forward` by `nn::video_conv`, which reads the stream's frames in place.
  at::Tensor run_winograd(at::Tensor x, const NormSilu* norm, const at::Tensor& residual,
                          CausalStream& stream) const;
  /// One frame with nothing but zeros before it: a 2-D convolution, a third of the work.
  at::Tensor last_tap(const at::Tensor& frame, const at::Tensor& bias) const;

  std::int64_t kernel_t_;
  std::int64_t kernel_s_;
  at::Tensor weight_;
  at::Tensor bias_;
};

/// 1x1x1 convolution: x `[B, in, T, H, W]` -> `[B, out, T, H, W]`. Takes a stream as the layers do
/// that look back.
class Pointwise {
 public:
  Pointwise(nn::ParameterStore& store, const std::string& name, std::int64_t in, std::int64_t out);
  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const;

 private:
  at::Tensor weight_;
  at::Tensor bias_;
};

/// shortcut(x) + conv_b(SiLU(norm_b(conv_a(SiLU(norm_a(x)))))).
class ResidualBlock {
 public:
  ResidualBlock(nn::ParameterStore& store, const std::string& name, std::int64_t in,
                std::int64_t out);
  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const;

  /// `WanVaeDecoder::use_temporal_winograd` for this block. False if it could overflow.
  bool use_temporal_winograd();

 private:
  /// `forward` of 4n frames behind the start of a video.
  at::Tensor forward_by_planes(const at::Tensor& x, const at::Tensor& shortcut,
                               CausalStream& stream) const;

  NormSilu norm_a_;
  CausalConv3d conv_a_;
  NormSilu norm_b_;
  CausalConv3d conv_b_;
  std::optional<Pointwise> shortcut_;  ///< none where the widths agree
  std::optional<std::array<nn::Fp16WinogradLayer, 2>> temporal_winograd_;
};

/// Self-attention over the pixels of each frame, one head as wide as the channels.
class FrameAttention {
 public:
  FrameAttention(nn::ParameterStore& store, const std::string& name, std::int64_t channels);
  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const;

 private:
  at::Tensor gamma_;
  at::Tensor qkv_weight_;
  at::Tensor qkv_bias_;
  at::Tensor proj_weight_;
  at::Tensor proj_bias_;
};

/// Nearest x2 and then a 3x3 convolution with padding 1: frames `[N, C, H, W]` -> `[N, O, 2H, 2W]`,
/// weight `[O, C, 3, 3]`. Differentiable.
at::Tensor upsampled_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias);

/// The same without the enlarged input and with 4/9 of the products. Of the nine taps, those that
/// fall on one small pixel are added beforehand: each of the four pixels that come from one is a
/// 2x2 convolution of the small frame. The sums of weights are made in float32 and rounded to the
/// dtype of `weight`. Not differentiable.
at::Tensor upsampled_conv_folded(const at::Tensor& frames, const at::Tensor& weight,
                                 const at::Tensor& bias);

/// x2 in space (nearest, then a 3x3 convolution to half the channels), and x2 in time where `time`:
/// n frames become 2n, but frame 0 of a video stays one frame.
class Upsample {
 public:
  Upsample(nn::ParameterStore& store, const std::string& name, std::int64_t channels, bool time);
  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const;

 private:
  at::Tensor double_time(const at::Tensor& x, CausalStream& stream) const;

  at::Tensor weight_;
  at::Tensor bias_;
  std::vector<CausalConv3d> time_conv_;  ///< none or one
};

/// /2 in space (3x3, stride 2, padded right and bottom), and /2 in time where `time`: frame 0 of a
/// video stays a frame of its own.
class Downsample {
 public:
  Downsample(nn::ParameterStore& store, const std::string& name, std::int64_t channels, bool time);
  at::Tensor forward(const at::Tensor& x, CausalStream& stream) const;

 private:
  at::Tensor halve_time(const at::Tensor& x, CausalStream& stream) const;

  at::Tensor weight_;
  at::Tensor bias_;
  at::Tensor time_weight_;  ///< undefined without `time`
  at::Tensor time_bias_;
};

/// [B, C, T, H, W] -> [B*T, C, H, W]; a view where B is 1 or the layout is channels_last_3d.
at::Tensor to_frames(const at::Tensor& x);
at::Tensor from_frames(const at::Tensor& frames, std::int64_t batch);

/// A 2-D or 3-D convolution of stride 1; `bias` may be undefined. With frozen weights it does not
/// keep x for the backward pass, as LibTorch's operator would.
at::Tensor frozen_conv(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias,
                       at::IntArrayRef padding);

/// A convolution with a `[O, C, t, 3, 3]` weight and padding 1 in space, computed as one of stride
/// 4 whose output channels are the pixels of a 4x4 patch. The decoder's 3 colours thus become 48
/// channels, which fill the tensor cores. The height and width of x are multiples of 4.
at::Tensor patch_conv(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias);

/// Whether to use `patch_conv`: in 16-bit inference on a GPU, for fewer than 8 output channels.
bool suits_patch_conv(const at::Tensor& x, const at::Tensor& weight);

/// `nn::video_conv` with gradients for the frames and the residual, of which it keeps nothing for
/// the backward pass. `weight` and `bias` get no gradient.
at::Tensor frozen_video_conv(const nn::VideoFrames& input, const at::Tensor& weight,
                             const at::Tensor& bias, const at::Tensor& residual = {});

/// The last `count` frames of x (all, if it has fewer) for a stream: a copy, so as not to hold all
/// of x alive.
at::Tensor kept_frames(const at::Tensor& x, std::int64_t count);

/// x behind `before` frames, which are `slot` and, in front of it, zeros; channels_last_3d.
at::Tensor frames_behind(const at::Tensor& slot, std::int64_t before, const at::Tensor& x);

/// x / max(|x|, 1e-12) * sqrt(C) * gamma along axis 1, in float32, rounded to the dtype of x.
at::Tensor rms_norm_channels(const at::Tensor& x, const at::Tensor& gamma);

/// `NormSilu::forward_behind` by one pass over memory; not differentiable.
at::Tensor norm_silu_behind(const at::Tensor& slot, std::int64_t before, const at::Tensor& x,
                            const at::Tensor& bias, const at::Tensor& gamma);

/// x += `bias` `[C]` + y, in one pass on GPUs.
at::Tensor& add_biased(at::Tensor& x, const at::Tensor& bias, const at::Tensor& y);

/// Whether no gradient will pass through `x`: neither now nor, in the first run of `nn::recompute`,
/// which has to round as the second does, later.
bool without_gradients(const at::Tensor& x);

/// True if the fused, non-differentiable CPU kernels serve `x`.
bool fused_cpu_path(const at::Tensor& x);

}  // namespace oasis::model

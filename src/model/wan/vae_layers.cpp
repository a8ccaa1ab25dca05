#include "model/wan/vae_layers.h"

#include <ATen/ATen.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/work_step.h"
#include "nn/attention/wide_attention.h"
#include "nn/conv/video_conv.h"
#include "nn/custom_kernels.h"
#include "nn/linear.h"

namespace oasis::model {
namespace {

/// `[B, 2C, T, H, W]` -> `[B, C, 2T, H, W]`: frame 2i + j is half j of the channels at i. The
/// result is channels_last_3d; one copy of rows of C values.
at::Tensor interleaved_time(const at::Tensor& both) {
  return both.movedim(1, -1)
      .unflatten(-1, {2, both.size(1) / 2})
      .permute({0, 1, 4, 2, 3, 5})
      .flatten(1, 2)
      .movedim(-1, 1);
}

/// `weight` with the taps added along `axis` that fall on one small pixel: `[2, ..., 2, ...]`,
/// where the even large pixel sees the sums w0 and w1 + w2 and the odd one w0 + w1 and w2.
at::Tensor tap_sums(const at::Tensor& weight, std::int64_t axis) {
  const auto taps = weight.split(1, axis);
  return at::stack(
      {at::cat({taps[0], taps[1] + taps[2]}, axis), at::cat({taps[0] + taps[1], taps[2]}, axis)});
}

/// `[O, C, 3, 3]` -> `[4 * O, C, 2, 2]`, output channel (2 * a + b) * O + o for the large pixel in
/// row 2y + a and column 2x + b.
at::Tensor phase_weights(const at::Tensor& weight) {
  return tap_sums(tap_sums(weight.to(at::kFloat), 3), 3)
      .reshape({4 * weight.size(0), weight.size(1), 2, 2})
      .to(weight.scalar_type());
}

/// phases `[N, 4 * O, H + 1, W + 1]` -> `[N, O, 2H, 2W]`, both channels_last: the large pixel
/// (2y + a, 2x + b) lies in phase (a, b) at (y + a, x + b).
at::Tensor interleaved(const at::Tensor& phases) {
  RECORD_FUNCTION("oasis::interleave_phases", std::vector<c10::IValue>());
  const std::int64_t rows = phases.size(2) - 1, columns = phases.size(3) - 1;
  at::Tensor out = at::empty({phases.size(0), phases.size(1) / 4, 2 * rows, 2 * columns},
                             phases.options().memory_format(at::MemoryFormat::ChannelsLast));
  const auto parts = phases.chunk(4, 1);
  for (std::int64_t a : {0, 1}) {
    for (std::int64_t b : {0, 1}) {
      out.slice(2, a, std::nullopt, 2)
          .slice(3, b, std::nullopt, 2)
          .copy_(
              parts[static_cast<std::size_t>(2 * a + b)].narrow(2, a, rows).narrow(3, b, columns));
    }
  }
  return out;
}

/// Whether a kernel can add the bias and interleave the phases, for a result with the channels,
/// dtype and device of `x`.
bool interleaves_with_bias(const at::Tensor& x) {
  return nn::pixel_kernel_enabled(nn::CudaKernel::biased_interleave, x);
}

/// Whether this 3x3 convolution of x goes through `nn::video_conv`.
bool winograd_path(const at::Tensor& x, const at::Tensor& weight, const at::Tensor& bias) {
  const bool frozen = !weight.requires_grad() && !bias.requires_grad();
  return nn::supports_video_conv(x) && (frozen || without_gradients(x));
}

}  // namespace

at::Tensor& CausalStream::next_slot() {
  if (cursor == slots.size()) slots.emplace_back();
  return slots[cursor++];
}

at::Tensor to_frames(const at::Tensor& x) { return x.transpose(1, 2).flatten(0, 1); }

at::Tensor from_frames(const at::Tensor& frames, std::int64_t batch) {
  return frames.unflatten(0, {batch, frames.size(0) / batch}).transpose(1, 2);
}

at::Tensor kept_frames(const at::Tensor& x, std::int64_t count) {
  const std::int64_t some = std::min(count, x.size(2));
  return x.narrow(2, x.size(2) - some, some).clone(at::MemoryFormat::ChannelsLast3d);
}

at::Tensor frames_behind(const at::Tensor& slot, std::int64_t before, const at::Tensor& x) {
  const std::int64_t known = slot.defined() ? slot.size(2) : 0;
  std::vector<at::Tensor> parts;
  if (known < before) {
    // `at::zeros` has no layout: with another one than x's, everything would be transposed twice.
    parts.push_back(at::empty({x.size(0), x.size(1), before - known, x.size(3), x.size(4)},
                              x.options(), at::MemoryFormat::ChannelsLast3d)
                        .zero_());
  }
  // The factor makes the slot's gradient a copy: a view would hold that of all the frames alive.
  if (known > 0) parts.push_back(slot.requires_grad() ? slot * 1 : slot);
  parts.push_back(x);
  return at::cat(parts, 2).contiguous(at::MemoryFormat::ChannelsLast3d);
}

Pointwise::Pointwise(nn::ParameterStore& store, const std::string& name, std::int64_t in,
                     std::int64_t out)
    : weight_(store.add(name + ".weight", {out, in, 1, 1, 1})),
      bias_(store.add(name + ".bias", {out})) {}

at::Tensor Pointwise::forward(const at::Tensor& x, CausalStream&) const {
  return nn::linear(x.movedim(1, -1), weight_.flatten(1), bias_).movedim(-1, 1);
}

CausalConv3d::CausalConv3d(nn::ParameterStore& store, const std::string& name, std::int64_t in,
                           std::int64_t out, std::int64_t kernel_t, std::int64_t kernel_s)
    : kernel_t_(kernel_t),
      kernel_s_(kernel_s),
      weight_(store.add(name + ".weight", {out, in, kernel_t, kernel_s, kernel_s})),
      bias_(store.add(name + ".bias", {out})) {}

at::Tensor CausalConv3d::forward(at::Tensor x, CausalStream& stream, const NormSilu* norm,
                                 const at::Tensor& residual) const {
  if (kernel_s_ == 3 && winograd_path(x, weight_, bias_)) {
    return run_winograd(std::move(x), norm, residual, stream);
  }
  at::Tensor y = run(std::move(x), {}, norm, bias_, stream);
  if (!residual.defined()) return y;
  return y.requires_grad() ? y + residual : y.add_(residual);
}

at::Tensor CausalConv3d::forward_unbiased(at::Tensor x, const at::Tensor& x_bias,
                                          const NormSilu* norm, CausalStream& stream) const {
  return run(std::move(x), x_bias, norm, {}, stream);
}

at::Tensor CausalConv3d::run(at::Tensor x, const at::Tensor& x_bias, const NormSilu* norm,
                             const at::Tensor& bias, CausalStream& stream) const {
  work_step();
  at::Tensor& slot = stream.next_slot();
  const bool alone = !slot.defined() && x.size(2) == 1;
  const std::int64_t before = alone ? 0 : kernel_t_ - 1, side = kernel_s_ / 2;
  const auto convolve = [&](const at::Tensor& frames) {
    if (alone) return last_tap(frames, bias);
    if (suits_patch_conv(frames, weight_)) return patch_conv(frames, weight_, bias);
    return frozen_conv(frames, weight_, bias, {0, side, side});
  };
  const std::int64_t kept = alone ? 1 : before;
  if (norm != nullptr && !x_bias.defined() && norm->has_fused_gradient(x)) {
    return convolve(norm->forward_fused(slot, before, kept, x));
  }
  const at::Tensor padded = norm != nullptr ? norm->forward_behind(slot, before, x, x_bias)
                                            : frames_behind(slot, before, x);
  // Neither is needed any more, and together they are as large as what follows.
  x.reset();
  slot.reset();
  const at::Tensor out = convolve(padded);
  slot = kept_frames(padded, kept);
  return out;
}

at::Tensor CausalConv3d::run_winograd(at::Tensor x, const NormSilu* norm,
                                      const at::Tensor& residual, CausalStream& stream) const {
  work_step();
  at::Tensor& slot = stream.next_slot();
  nn::VideoFrames input;
  input.group = stream.frames_per_latent;
  const bool rounds = stream.bf16_caches && without_gradients(x);
  const auto normalised = [&](const at::Tensor& frames) {
    return rounds ? norm->forward_to_bf16(frames) : norm->forward(frames);
  };
  if (slot.defined()) {
    input.parts.push_back(slot);
    input.context = slot.size(2);
  }
  // The frames that the stream keeps get a tensor of their own, which saves copying them later.
  const std::int64_t before = kernel_t_ - 1;
  const std::int64_t kept = std::min(before, x.size(2)), others = x.size(2) - kept;
  if (others > 0) {
    // Unlike two slices, a split keeps the gradient in channels_last_3d.
    const std::vector<at::Tensor> split = x.split_with_sizes({others, kept}, 2);
    input.parts.push_back(norm != nullptr ? normalised(split.front()) : split.front());
    x = split.back();
  }
  const at::Tensor newest = norm != nullptr ? normalised(x) : kept_frames(x, kept);
  input.parts.push_back(newest);
  x.reset();
  at::Tensor out = frozen_video_conv(input, weight_, bias_, residual);
  const std::int64_t older = std::min(before - kept, input.context);
  slot = older == 0 ? newest
                    : frames_behind(slot.narrow(2, input.context - older, older), older, newest);
  return out;
}

at::Tensor CausalConv3d::last_tap(const at::Tensor& frame, const at::Tensor& bias) const {
  const std::int64_t side = kernel_s_ / 2;
  const at::Tensor out =
      frozen_conv(to_frames(frame), weight_.select(2, kernel_t_ - 1), bias, {side, side});
  return from_frames(out, frame.size(0));
}

ResidualBlock::ResidualBlock(nn::ParameterStore& store, const std::string& name, std::int64_t in,
                             std::int64_t out)
    : norm_a_(store, name + ".residual.0.gamma", in),
      conv_a_(store, name + ".residual.2", in, out, 3, 3),
      norm_b_(store, name + ".residual.3.gamma", out),
      conv_b_(store, name + ".residual.6", out, out, 3, 3) {
  if (in != out) shortcut_.emplace(store, name + ".shortcut", in, out);
}

at::Tensor ResidualBlock::forward(const at::Tensor& x, CausalStream& stream) const {
  const auto shortcut = [&] { return shortcut_ ? shortcut_->forward(x, stream) : x; };
  if (temporal_winograd_ && !stream.at_start && x.size(2) % nn::Fp16WinogradLayer::kFrames == 0 &&
      without_gradients(x)) {
    return forward_by_planes(x, shortcut(), stream);
  }
  // Convolutions on the CPU add their biases as they go; elsewhere that is a pass of its own, which
  // the norm and the sum save.
  if (without_gradients(x) && !fused_cpu_path(x)) {
    at::Tensor y = conv_a_.forward_unbiased(x, {}, &norm_a_, stream);
    y = conv_b_.forward_unbiased(std::move(y), conv_a_.bias(), &norm_b_, stream);
    return add_biased(y, conv_b_.bias(), shortcut());
  }
  at::Tensor y = conv_a_.forward(x, stream, &norm_a_);
  return conv_b_.forward(std::move(y), stream, &norm_b_, shortcut());
}

FrameAttention::FrameAttention(nn::ParameterStore& store, const std::string& name,
                               std::int64_t channels)
    : gamma_(store.add(name + ".norm.gamma", {channels, 1, 1})),
      qkv_weight_(store.add(name + ".to_qkv.weight", {3 * channels, channels, 1, 1})),
      qkv_bias_(store.add(name + ".to_qkv.bias", {3 * channels})),
      proj_weight_(store.add(name + ".proj.weight", {channels, channels, 1, 1})),
      proj_bias_(store.add(name + ".proj.bias", {channels})) {}

at::Tensor FrameAttention::forward(const at::Tensor& x, CausalStream&) const {
  const std::int64_t channels = x.size(1);
  const at::Tensor frames = to_frames(x);
  const at::Tensor tokens = rms_norm_channels(frames, gamma_).flatten(2).transpose(1, 2);
  const at::Tensor qkv = nn::linear(tokens, qkv_weight_.view({3 * channels, channels}), qkv_bias_);
  const bool wide = nn::needs_wide_attention(tokens);
  const std::int64_t head_axis = wide ? 2 : 1;
  const auto parts = qkv.unsqueeze(head_axis).chunk(3, -1);
  const at::Tensor mixed = (wide ? nn::wide_attention(parts[0], parts[1], parts[2])
                                 : at::scaled_dot_product_attention(parts[0], parts[1], parts[2]))
                               .squeeze(head_axis);
  const at::Tensor out = nn::linear(mixed, proj_weight_.view({channels, channels}), proj_bias_);
  return x + from_frames(out.transpose(1, 2).reshape_as(frames), x.size(0));
}

at::Tensor upsampled_conv(const at::Tensor& frames, const at::Tensor& weight,
                          const at::Tensor& bias) {
  const at::Tensor enlarged = at::upsample_nearest2d(
      frames.contiguous(at::MemoryFormat::ChannelsLast), {2 * frames.size(2), 2 * frames.size(3)});
  return frozen_conv(enlarged, weight, bias, {1, 1});
}

at::Tensor upsampled_conv_folded(const at::Tensor& frames, const at::Tensor& weight,
                                 const at::Tensor& bias) {
  const auto phases = [&](const at::Tensor& added) {
    return at::conv2d(frames.contiguous(at::MemoryFormat::ChannelsLast), phase_weights(weight),
                      added, at::IntArrayRef({1, 1}), at::IntArrayRef({1, 1}))
        .contiguous(at::MemoryFormat::ChannelsLast);
  };
  const at::Tensor biases = bias.repeat({4});
  return interleaves_with_bias(bias.unsqueeze(0)) ? nn::biased_interleave(phases({}), biases)
                                                  : interleaved(phases(biases));
}

Upsample::Upsample(nn::ParameterStore& store, const std::string& name, std::int64_t channels,
                   bool time)
    : weight_(store.add(name + ".resample.1.weight", {channels / 2, channels, 3, 3})),
      bias_(store.add(name + ".resample.1.bias", {channels / 2})) {
  if (time) time_conv_.emplace_back(store, name + ".time_conv", channels, 2 * channels, 3, 1);
}

at::Tensor Upsample::double_time(const at::Tensor& x, CausalStream& stream) const {
  const auto doubled = [&, &conv = time_conv_[0]](const at::Tensor& frames) {
    if (!without_gradients(frames) || !interleaves_with_bias(frames)) {
      return interleaved_time(conv.forward(frames, stream));
    }
    return nn::biased_interleave(conv.forward_unbiased(frames, {}, nullptr, stream), conv.bias());
  };
  if (!stream.at_start) return doubled(x);
  // Frame 0 passes by, unseen by the convolution: its context begins with zeros behind it.
  if (x.size(2) == 1) {
    stream.next_slot() = at::Tensor();
    return x;
  }
  const at::Tensor tail = x.narrow(2, 1, x.size(2) - 1);
  return at::cat({x.narrow(2, 0, 1), doubled(tail)}, 2);
}

at::Tensor Upsample::forward(const at::Tensor& x, CausalStream& stream) const {
  at::Tensor clip = time_conv_.empty() ? x : double_time(x, stream);
  if (winograd_path(clip, weight_, bias_)) {
    return frozen_video_conv({.parts = {clip}, .upsample = true}, weight_.unsqueeze(2), bias_);
  }
  const at::Tensor frames = to_frames(std::exchange(clip, {}));
  const at::Tensor large = without_gradients(frames) ? upsampled_conv_folded(frames, weight_, bias_)
                                                     : upsampled_conv(frames, weight_, bias_);
  return from_frames(large, x.size(0));
}

Downsample::Downsample(nn::ParameterStore& store, const std::string& name, std::int64_t channels,
                       bool time)
    : weight_(store.add(name + ".resample.1.weight", {channels, channels, 3, 3})),
      bias_(store.add(name + ".resample.1.bias", {channels})) {
  if (time) {
    time_weight_ = store.add(name + ".time_conv.weight", {channels, channels, 3, 1, 1});
    time_bias_ = store.add(name + ".time_conv.bias", {channels});
  }
}

at::Tensor Downsample::halve_time(const at::Tensor& x, CausalStream& stream) const {
  at::Tensor& slot = stream.next_slot();
  const at::Tensor with_context = slot.defined() ? at::cat({slot, x}, 2) : x;
  slot = kept_frames(x, 1);
  at::Tensor halved;
  if (with_context.size(2) >= 3) {
    halved = at::conv3d(with_context, time_weight_, time_bias_, at::IntArrayRef({2, 1, 1}));
  }
  if (!stream.at_start) return halved;
  const at::Tensor first = x.narrow(2, 0, 1);
  return halved.defined() ? at::cat({first, halved}, 2) : first;
}

at::Tensor Downsample::forward(const at::Tensor& x, CausalStream& stream) const {
  const at::Tensor padded = at::constant_pad_nd(to_frames(x), {0, 1, 0, 1});
  const at::Tensor small = at::conv2d(padded, weight_, bias_, at::IntArrayRef({2, 2}));
  const at::Tensor clip = from_frames(small, x.size(0));
  return time_weight_.defined() ? halve_time(clip, stream) : clip;
}

}  // namespace oasis::model

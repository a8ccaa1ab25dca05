#include "bench/kernel_work.h"

#include <ATen/ATen.h>
#include <torch/csrc/autograd/autograd.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>

#include "frame_ops/color/color_fix.h"
#include "frame_ops/color/color_steps.h"
#include "frame_ops/color/yuv420.h"
#include "frame_ops/non_finite.h"
#include "frame_ops/temporal/inverse_search.h"
#include "frame_ops/temporal/stabilise.h"
#include "model/flashvsr/network/block_attention.h"
#include "model/wan/vae_layers.h"
#include "nn/conv/activated_conv.h"
#include "nn/conv/spread_pixels.h"
#include "nn/rope.h"
#include "oasis/nn/attention_pattern.h"
#include "oasis/nn/head_map.h"
#include "routing/head_scores.h"

namespace oasis::bench {
namespace {

constexpr std::int64_t kHeadChannels = 128;
constexpr std::int64_t kVaeChannels = 96;  // of the Wan decoder's last level, its most expensive
constexpr std::int64_t kUpscaling = 4;
constexpr double kLayerEps = 1e-6;

/// The sizes of Wan2.1-1.3B and of its frames, and random tensors of those sizes.
struct WorkInputs : WorkOptions {
  std::int64_t batch = 1, heads = 2;
  TokenGrid grid{3, 4, 6};
  std::int64_t height = 24, width = 32;  ///< of an output frame

  explicit WorkInputs(const WorkOptions& options) : WorkOptions(options) {
    if (!full_size) return;
    batch = backward ? 8 : 1;
    heads = 12;
    grid = backward ? TokenGrid{5, 20, 40} : TokenGrid{9, 45, 80};
    height = 16 * grid.rows;
    width = 16 * grid.cols;
  }

  at::TensorOptions tensors() const { return at::TensorOptions(device).dtype(precision); }
  at::TensorOptions floats() const { return tensors().dtype(at::kFloat); }
  std::int64_t channels() const { return heads * kHeadChannels; }

  /// Marks `x` as an input whose gradient the backward pass computes.
  at::Tensor variable(const at::Tensor& x) const { return x.requires_grad_(backward); }

  at::Tensor rows(const at::TensorOptions& options) const {
    return variable(at::randn({batch, grid.count(), channels()}, options));
  }
  at::Tensor row_weights() const { return variable(at::randn({channels()}, floats())); }
  at::Tensor tokens() const {
    return variable(at::randn({batch, grid.count(), heads, kHeadChannels}, tensors()));
  }

  /// Frames inside the decoder, in channels_last_3d. One latent frame becomes four.
  at::Tensor features(std::int64_t frames = 4) const {
    return variable(at::randn({1, frames, height, width, kVaeChannels}, tensors()).movedim(4, 1));
  }
  at::Tensor output_frame() const { return at::rand({3, height, width}, floats()); }
  at::Tensor input_frame(std::int64_t planes = 3) const {
    return at::rand({planes, height / kUpscaling, width / kUpscaling}, floats());
  }
};

struct LayerCall {
  Tensors inputs;
  std::function<Tensors(Tensors& inputs)> call;
  double flops = 0;  ///< of the forward pass
};

void fill_randomly(const nn::ParameterStore& store) {
  for (const auto& [name, parameter] : store.items()) {
    parameter.normal_(0, parameter.dim() == 5 ? 0.02 : 1);
  }
}

LayerCall modulated_norm_work(const WorkInputs& make) {
  return {{make.rows(make.floats()), make.row_weights(), make.row_weights()},
          [dtype = make.precision](Tensors& in) {
            return Tensors{nn::layer_norm(in[0], in[1], in[2], kLayerEps, dtype)};
          }};
}

LayerCall norm_rope_work(const WorkInputs& make) {
  nn::RmsNorm norm(make.channels(), kLayerEps, make.floats());
  norm->reset_parameters();
  const at::Tensor rotations =
      nn::rope_rotations(make.grid, kHeadChannels, at::kFloat, make.device);
  return {{make.rows(make.tensors()), make.rows(make.tensors()), norm->weight},
          [=, heads = make.heads](Tensors& in) {
            const nn::QueriesKeys out = nn::norm_rope(in[0], in[1], norm, norm, heads, rotations);
            return Tensors{out.q, out.k};
          }};
}

LayerCall gated_residual_work(const WorkInputs& make) {
  const at::Tensor stream = make.rows(make.floats()).detach();
  LayerCall layer{{make.rows(make.tensors()), make.row_weights()},
                  [stream](Tensors& in) { return Tensors{nn::add_gated(stream, in[0], in[1])}; }};
  // The backward pass neither reads the stream nor computes anything for its gradient.
  if (!make.backward) layer.inputs.push_back(stream);
  return layer;
}

LayerCall gelu_work(const WorkInputs& make) {
  constexpr std::int64_t hidden_channels = 8960;
  return {{at::randn({make.grid.count(), hidden_channels}, make.tensors())},
          [](Tensors& in) { return Tensors{nn::gelu_tanh(in[0])}; }};
}

LayerCall norm_silu_work(const WorkInputs& make) {
  nn::ParameterStore store(make.tensors());
  const auto norm = std::make_shared<model::NormSilu>(store, "gamma", kVaeChannels);
  fill_randomly(store);
  // This is the choice that `CausalConv3d` makes. Its context frames are left out of the timed
  // forward pass, since they are only copied.
  return {{make.features()}, [norm, context = make.backward ? 2 : 0](Tensors& in) {
            at::Tensor slot;
            return Tensors{norm->has_fused_gradient(in[0])
                               ? norm->forward_fused(slot, context, context, in[0])
                               : norm->forward_behind(slot, context, in[0], {})};
          }};
}

LayerCall biased_residual_work(const WorkInputs& make) {
  return {{make.features(), make.features(), at::randn({kVaeChannels}, make.tensors())},
          [](Tensors& in) { return Tensors{model::add_biased(in[0], in[2], in[1])}; }};
}

/// The upsampling to the output's size, with its convolution.
LayerCall biased_interleave_work(const WorkInputs& make) {
  constexpr std::int64_t channels = 2 * kVaeChannels;
  const at::Tensor frames =
      at::randn({4, make.height / 2, make.width / 2, channels}, make.tensors()).movedim(3, 1);
  const at::Tensor weight = 0.02 * at::randn({kVaeChannels, channels, 3, 3}, make.tensors());
  return {{frames, weight, at::randn({kVaeChannels}, make.tensors())},
          [](Tensors& in) { return Tensors{model::upsampled_conv_folded(in[0], in[1], in[2])}; }};
}

/// A whole residual block. The FLOPs are those of its two direct convolutions.
LayerCall temporal_winograd_work(const WorkInputs& make) {
  nn::ParameterStore store(make.tensors());
  model::ResidualBlock block(store, "block", kVaeChannels, kVaeChannels);
  fill_randomly(store);
  block.use_temporal_winograd();
  const at::Tensor x = make.features();
  return {{x, make.features(2), make.features(2)},
          [block](Tensors& in) {
            model::CausalStream stream{
                .slots = {in[1], in[2]}, .at_start = false, .frames_per_latent = 4};
            return Tensors{block.forward(in[0], stream)};
          },
          2.0 * 2 * 27 * kVaeChannels * static_cast<double>(x.numel())};
}

/// `pattern` must allow the same keys as `window`.
LayerCall attention_work(const WorkInputs& make, const std::string& pattern,
                         const nn::AttentionWindow& window) {
  return {{make.tokens(), make.tokens(), make.tokens()},
          [pattern, grid = make.grid](Tensors& in) {
            return Tensors{nn::find_pattern(pattern).attend(in[0], in[1], in[2], grid)};
          },
          4 * nn::resolve_pattern("window", window).pairs(make.grid) *
              static_cast<double>(make.batch * make.channels())};
}

/// The plain form is masked attention, which has a kernel of its own in 16 bits.
LayerCall window_attention_work(const WorkInputs& make) {
  return attention_work(make, "window", {});
}

LayerCall masked_attention_work(const WorkInputs& make) {
  return attention_work(make, "bench=abs(dt) <= 1 and abs(dy) <= 4 and abs(dx) <= 4", {3, 9, 9});
}

/// A chunk of FlashVSR, in which each block of queries sees a quarter of the keys of four chunks.
LayerCall block_attention_work(const WorkInputs& make) {
  constexpr std::int64_t tokens = 128, chunks = 4;
  const std::int64_t blocks = make.full_size ? 60 : 1;
  const auto random = [&](std::int64_t count) {
    return at::randn({count, tokens, make.heads, kHeadChannels}, make.tensors());
  };
  const at::Tensor lists = at::arange(make.heads * blocks).view({make.heads, blocks, 1});
  const at::Tensor chosen = (lists + at::arange(chunks * blocks)).remainder(chunks) == 0;
  const std::int64_t pairs = make.heads * blocks * blocks;
  return {{random(chunks * blocks), random(chunks * blocks), random(blocks)},
          [seen = flashvsr::block_lists(chosen.to(make.device), pairs)](Tensors& in) {
            return Tensors{flashvsr::block_attention(in[2], in[0], in[1], seen)};
          },
          4.0 * tokens * tokens * kHeadChannels * static_cast<double>(pairs)};
}

/// Heads are routed on clips of the size of a training sample. The plain form runs on the CPU, and
/// would take too long with all heads.
LayerCall routing_cells_work(WorkInputs make) {
  if (make.full_size) {
    make.grid = {5, 20, 40};
    make.heads = 4;
  }
  return {{make.tokens(), make.tokens()},
          [grid = make.grid](Tensors& in) {
            return Tensors{routing::score_sums(in[0], in[1], grid, {})};
          },
          2.0 * static_cast<double>(make.grid.count() * make.grid.count() * make.channels())};
}

/// Both forms include the convolution, which is one of the TAEHV decoder's last.
LayerCall conv_epilogue_work(const WorkInputs& make) {
  constexpr std::int64_t channels = 64;
  const auto channels_last = [&](at::IntArrayRef sizes) {
    return at::randn(sizes, make.tensors()).movedim(3, 1);
  };
  const at::Tensor x = channels_last({4, make.height, make.width, channels});
  return {{x, channels_last({channels, 3, 3, channels}), at::randn({channels}, make.tensors())},
          [](Tensors& in) { return Tensors{nn::activated_conv(in[0], in[1], in[2], 0)}; },
          2.0 * 9 * channels * static_cast<double>(x.numel())};
}

LayerCall pixel_shuffle_work(const WorkInputs& make) {
  const auto pixels = [&](std::int64_t planes) {
    return make.input_frame(planes).movedim(0, 2).contiguous();
  };
  return {{pixels(3 * kUpscaling * kUpscaling), pixels(3)},
          [result = make.output_frame()](Tensors& in) {
            nn::spread_pixels(in[0], in[1], result, 2, -1);
            return Tensors{result};
          }};
}

LayerCall overflow_guard_work(const WorkInputs& make) {
  const at::Tensor pixels = make.output_frame();
  pixels[0][0].fill_(std::nan(""));
  return {{pixels, make.input_frame(), at::ones({1}, make.floats())}, [](Tensors& in) {
            frame_ops::replace_non_finite(in[0], in[1], in[2]);
            return Tensors{in[0]};
          }};
}

/// Converts one input frame to RGB, and one output frame to YUV.
LayerCall yuv420_work(const WorkInputs& make) {
  const auto plane = [&](std::int64_t divisor) {
    return at::randint(256, {make.height / divisor, make.width / divisor},
                       make.tensors().dtype(at::kByte));
  };
  return {{make.output_frame(), plane(kUpscaling), plane(2 * kUpscaling), plane(2 * kUpscaling)},
          [out = frame_ops::YuvPlanes{plane(1), plane(2), plane(2)}](Tensors& in) {
            frame_ops::rgb_to_yuv(in[0], {}, out);
            return Tensors{out.y, out.u, out.v, frame_ops::yuv_to_rgb({in[1], in[2], in[3]}, {})};
          }};
}

/// The steps of `infer::with_source_colors`.
LayerCall color_fix_work(const WorkInputs& make) {
  return {
      {make.output_frame(), make.input_frame()}, [](Tensors& in) {
        const at::Tensor errors = frame_ops::cell_errors(in[1], in[0]);
        return Tensors{frame_ops::add_cells(frame_ops::low_frequencies(errors, 4), in[0], true)};
      }};
}

/// Follows a smooth texture between two input frames.
LayerCall optical_flow_work(const WorkInputs& make) {
  const std::int64_t height = std::max<std::int64_t>(make.height / kUpscaling, 48);
  const std::int64_t width = std::max<std::int64_t>(make.width / kUpscaling, 48);
  const at::Tensor texture =
      at::upsample_bicubic2d(255 * at::rand({1, 1, height / 6, width / 6}, make.floats()),
                             {height, width + 2}, /*align_corners=*/false);
  return {{texture.narrow(3, 0, width).contiguous(), texture.narrow(3, 2, width).contiguous()},
          [](Tensors& in) { return Tensors{frame_ops::inverse_search(in[0], in[1])}; }};
}

LayerCall stabiliser_work(const WorkInputs& make) {
  // The source hardly changes, so that the history is blended in.
  const auto source = [&] { return 0.5 + 0.01 * make.input_frame(); };
  return {{make.output_frame(), make.output_frame(), source(), source(), make.input_frame(2)},
          [](Tensors& in) {
            frame_ops::luma_pair(in[2], in[3], in[2].size(1), in[2].size(2));
            return Tensors{frame_ops::stabilise({in[3], in[1]}, in[2], in[0], in[4]).output};
          }};
}

/// Runs the forward pass once, and returns work that repeats the backward pass.
KernelWork backward_work(LayerCall layer) {
  const Tensors outputs = layer.call(layer.inputs);
  Tensors gradients, read = layer.inputs;
  for (const at::Tensor& output : outputs) {
    // The values must not depend on the output's layout, which differs between the two forms.
    gradients.push_back(at::empty_like(output).copy_(at::randn(output.sizes(), output.options())));
    read.push_back(gradients.back());
  }
  // Attention, the only such layer with a FLOP count, has two matmuls forward and five backward.
  return {[=] {
            return torch::autograd::grad(outputs, layer.inputs, gradients, /*retain_graph=*/true);
          },
          read, 2.5 * layer.flops};
}

}  // namespace

KernelWork make_kernel_work(nn::CudaKernel kernel, const WorkOptions& options) {
#define OASIS_ROW(name, group, backward) name##_work,
  static const std::function<LayerCall(const WorkInputs&)> layers[] = {OASIS_KERNELS(OASIS_ROW)};
#undef OASIS_ROW
  const at::AutoGradMode records(options.backward);
  LayerCall layer = layers[static_cast<std::size_t>(kernel)](WorkInputs(options));
  if (options.backward) return backward_work(layer);
  return {[layer]() mutable {
            const at::NoGradGuard no_gradients;
            return layer.call(layer.inputs);
          },
          layer.inputs, layer.flops};
}

}  // namespace oasis::bench

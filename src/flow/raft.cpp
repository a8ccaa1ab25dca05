#include "flow/raft.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "checkpoint/weights_file.h"
#include "core/interrupt.h"
#include "flow/correlation.h"
#include "flow/raft_recurrence.h"
#include "oasis/core/error.h"

namespace oasis::flow {
namespace {

at::Tensor pixel_grid(std::int64_t rows, std::int64_t cols, const at::TensorOptions& options) {
  const at::Tensor x = at::arange(cols, options).view({1, cols}).expand({rows, cols});
  const at::Tensor y = at::arange(rows, options).view({rows, 1}).expand({rows, cols});
  return at::stack({x, y}).unsqueeze(0);
}

/// `index_select` along the batch that keeps the channels last.
at::Tensor chosen(const at::Tensor& maps, const at::Tensor& indices) {
  return maps.movedim(1, -1).index_select(0, indices).movedim(-1, 1);
}

}  // namespace

FlowPadding plan_padding(std::int64_t rows, std::int64_t cols, PadMode mode) {
  if (mode == PadMode::none) return {};
  const std::int64_t more_rows = (8 - rows % 8) % 8;
  const std::int64_t more_cols = (8 - cols % 8) % 8;
  const std::int64_t top = mode == PadMode::sintel ? more_rows / 2 : 0;
  return {more_cols / 2, more_cols - more_cols / 2, top, more_rows - top};
}

at::Tensor pad_edges(const at::Tensor& picture, const FlowPadding& padding) {
  if (padding.left + padding.right + padding.top + padding.bottom == 0) return picture;
  return at::replication_pad2d(picture, {padding.left, padding.right, padding.top, padding.bottom});
}

at::Tensor crop_padding(const at::Tensor& padded, const FlowPadding& padding) {
  const std::int64_t rows = padded.size(-2) - padding.top - padding.bottom;
  const std::int64_t cols = padded.size(-1) - padding.left - padding.right;
  return padded.narrow(-2, padding.top, rows).narrow(-1, padding.left, cols);
}

struct Raft::Layers {
  Layers(const RaftConfig& shape, const c10::TensorOptions& options)
      : config(shape),
        store(options.dtype(at::kFloat)),
        features(store, "fnet", shape.feature, shape.bottleneck),
        context(store, "cnet", shape.context, shape.bottleneck),
        update(store, shape) {}

  at::Tensor encode(const RaftEncoder& encoder, const at::Tensor& frames,
                    const RaftOptions& run) const {
    const at::NoGradGuard no_grad;
    const std::int64_t least = config.least_side();
    if (frames.size(2) < least || frames.size(3) < least || frames.size(2) % 8 != 0 ||
        frames.size(3) % 8 != 0) {
      throw Error(ExitCode::usage,
                  fmt::format("RAFT needs frames of at least {0}x{0} pixels, sides multiples of 8; "
                              "these have {1}x{2}",
                              least, frames.size(3), frames.size(2)));
    }
    if (run.interruptible) throw_if_interrupted();
    return encoder(frames.to(at::kFloat).contiguous(at::MemoryFormat::ChannelsLast));
  }

  /// Returns the flow at 1/8 resolution and the last hidden state.
  std::pair<at::Tensor, at::Tensor> iterate(const Features& first, const Features& second,
                                            const RaftOptions& run) const {
    const Correlation correlation(first.map, second.map, config.corr_levels, config.corr_radius,
                                  run.most_corr_bytes);
    RaftRecurrence recurrence(update, first.context);
    const at::Tensor start = pixel_grid(first.map.size(2), first.map.size(3), first.map.options());
    for (std::int64_t i = 0; i < run.iterations; ++i) {
      if (run.interruptible) throw_if_interrupted();
      recurrence.advance(correlation.lookup(start + recurrence.flow()));
    }
    return {recurrence.flow().contiguous(), recurrence.hidden()};
  }

  RaftConfig config;
  nn::ParameterStore store;
  RaftEncoder features;
  RaftEncoder context;
  RaftUpdate update;
};

Raft::Raft(const RaftConfig& config, const c10::TensorOptions& options)
    : layers_(std::make_shared<Layers>(config, options)) {}

const RaftConfig& Raft::config() const { return layers_->config; }

const nn::NamedTensors& Raft::parameters() const { return layers_->store.items(); }

void Raft::load(const checkpoint::StateDict& weights, const std::string& what) {
  checkpoint::load_strictly(parameters(), raft_weights(weights, config().bottleneck, what), what);
}

std::unique_ptr<Raft> Raft::from_file(const std::string& path, const c10::TensorOptions& options) {
  const checkpoint::StateDict weights = checkpoint::load_weights(path);
  // The third convolution of a block occurs in bottlenecks alone.
  const bool small = weights.count("fnet.layer1.0.conv3.weight") != 0 ||
                     weights.count("feature_encoder.layer1.0.convnormrelu3.0.weight") != 0;
  auto raft = std::make_unique<Raft>(small ? RaftConfig::small() : RaftConfig::large(), options);
  raft->load(weights, path);
  return raft;
}

Raft::Features Raft::encode(const at::Tensor& frames) const {
  return {layers_->encode(layers_->features, frames, run_),
          layers_->encode(layers_->context, frames, run_)};
}

Raft::Flow Raft::flow(const Features& first, const Features& second) const {
  const at::NoGradGuard no_grad;
  const std::int64_t rows = first.map.size(2);
  const std::int64_t cols = first.map.size(3);
  const auto [flow, hidden] = layers_->iterate(first, second, run_);
  const auto mask = layers_->update.mask(hidden);
  const at::Tensor full =
      mask ? upsample_convex(flow, *mask)
           : 8 * at::upsample_bilinear2d(flow, {8 * rows, 8 * cols}, /*align_corners=*/true);
  return {full, flow};
}

Raft::Flow Raft::flow(const at::Tensor& image1, const at::Tensor& image2) const {
  const FlowPadding padding = plan_padding(image1.size(2), image1.size(3), run_.pad);
  const at::Tensor frames = pad_edges(at::cat({image1, image2}), padding);
  const auto maps = layers_->encode(layers_->features, frames, run_).chunk(2);
  const at::Tensor context = layers_->encode(layers_->context, frames.chunk(2)[0], run_);
  Flow result = flow(Features{maps[0], context}, Features{maps[1], {}});
  result.full = crop_padding(result.full, padding);
  return result;
}

ClipFlows Raft::estimate(const at::Tensor& clip) {
  constexpr std::int64_t frames_at_once = 8;
  const FlowPadding padding = plan_padding(clip.size(-2), clip.size(-1), run_.pad);
  const at::Tensor clips = clip.dim() == 5 ? clip : clip.unsqueeze(0);
  std::vector<at::Tensor> maps, contexts;
  for (const at::Tensor& frames :
       clips.flatten(0, 1).split(std::min(frames_at_once, run_.flows_at_once))) {
    const Features features = encode(pad_edges(frames, padding));
    maps.push_back(features.map);
    contexts.push_back(features.context);
  }
  const Features all{at::cat(maps), at::cat(contexts)};
  const at::Tensor numbers =
      at::arange(clips.size(0) * clips.size(1), clips.options().dtype(at::kLong))
          .view({clips.size(0), clips.size(1)});
  const at::Tensor earlier = numbers.narrow(1, 0, clips.size(1) - 1).flatten();
  const std::int64_t at_once = std::clamp<std::int64_t>(
      run_.most_corr_bytes / volume_bytes(all.map.size(2), all.map.size(3), config().corr_levels),
      1, run_.flows_at_once);
  const auto from = at::cat({earlier, earlier + 1}).split(at_once);
  const auto to = at::cat({earlier + 1, earlier}).split(at_once);
  std::vector<at::Tensor> flows;
  for (std::size_t i = 0; i < from.size(); ++i) {
    const Features first{chosen(all.map, from[i]), chosen(all.context, from[i])};
    const Features second{chosen(all.map, to[i]), {}};
    flows.push_back(crop_padding(flow(first, second).full, padding));
  }
  std::vector<std::int64_t> shape = clip.sizes().vec();
  shape[shape.size() - 4] -= 1;
  shape[shape.size() - 3] = 2;
  const auto both = at::cat(flows).chunk(2);
  return {both[0].view(shape), both[1].view(shape)};
}

at::Tensor upsample_convex(const at::Tensor& flow, const at::Tensor& mask) {
  const std::int64_t batch = flow.size(0);
  const std::int64_t rows = flow.size(2);
  const std::int64_t cols = flow.size(3);
  const at::Tensor weights = mask.contiguous().view({batch, 1, 9, 8, 8, rows, cols}).softmax(2);
  const at::Tensor near = at::im2col((8 * flow).contiguous(), {3, 3}, {1, 1}, {1, 1}, {1, 1})
                              .view({batch, 2, 9, 1, 1, rows, cols});
  return (weights * near)
      .sum(2)                       // [batch, 2, sy, sx, rows, cols]
      .permute({0, 1, 4, 2, 5, 3})  // [batch, 2, rows, sy, cols, sx]
      .reshape({batch, 2, 8 * rows, 8 * cols});
}

}  // namespace oasis::flow

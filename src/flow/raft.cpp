#include "flow/raft.h"

#include <ATen/ATen.h>
#include <ATen/core/grad_mode.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "checkpoint/weights_file.h"
#include "oasis/core/error.h"

namespace oasis::flow {
namespace {

/// Bilinear samples of pictures `level` `[P, 1, rows, cols]` at the (2r+1)^2 offsets around x, y
/// `[P]`; 0 outside.
at::Tensor sample(const at::Tensor& level, const at::Tensor& x, const at::Tensor& y,
                  std::int64_t radius) {
  const std::int64_t thin = level.size(3) == 1, flat = level.size(2) == 1;
  // A side of 1 has no scale from -1 to 1: one of the zeros outside makes it 2.
  const at::Tensor volume =
      thin + flat > 0 ? at::constant_pad_nd(level, {0, thin, 0, flat}) : level;
  const at::Tensor offsets = at::arange(-radius, radius + 1, x.options());
  const auto scaled = [&](const at::Tensor& centre, std::int64_t size) {  // to [-1, 1]
    return (centre.unsqueeze(1) + offsets) * (2.0 / static_cast<double>(size - 1)) - 1.0;
  };
  const at::Tensor columns = scaled(x, volume.size(3)).unsqueeze(2);
  const at::Tensor rows = scaled(y, volume.size(2)).unsqueeze(1);
  const at::Tensor grid = at::stack(at::broadcast_tensors({columns, rows}), -1);
  // `grid_sampler` would choose cuDNN, which refuses a batch of 65,536 or more.
  return at::grid_sampler_2d(volume, grid, /*bilinear*/ 0, /*zeros*/ 0, /*align_corners=*/true)
      .flatten(1);
}

/// Bytes of the correlation volume of one pair of feature maps, all levels.
std::int64_t volume_bytes(std::int64_t rows, std::int64_t cols, std::int64_t levels) {
  std::int64_t positions = 0;
  for (std::int64_t level = 0; level < levels; ++level) {
    positions += (rows >> level) * (cols >> level);
  }
  return 4 * rows * cols * positions;
}

/// The correlations of every position of one feature map with the neighbourhood of a position in
/// another (RAFT section 3.2, `core/corr.py`).
///
/// Small maps keep the whole volume `[N, h*w, h*w]` and its pooled levels. Where these would exceed
/// `most_bytes`, each lookup multiplies anew, a strip of rows at a time: slower, bounded memory,
/// the same result up to rounding.
class Correlation {
 public:
  /// Feature maps `[N, C, h, w]`, float32.
  Correlation(const at::Tensor& features1, const at::Tensor& features2, std::int64_t levels,
              std::int64_t radius, std::int64_t most_bytes)
      : rows_(features1.size(2)), cols_(features1.size(3)), radius_(radius) {
    const std::int64_t channels = features1.size(1);
    features1_ = (features1 / std::sqrt(static_cast<double>(channels)))
                     .flatten(2)
                     .transpose(1, 2)
                     .contiguous();
    features2_.push_back(features2);
    for (std::int64_t level = 1; level < levels; ++level) {
      features2_.push_back(at::avg_pool2d(features2_.back(), {2, 2}, {2, 2}));
    }
    const std::int64_t positions = rows_ * cols_;
    const std::int64_t row_bytes = features1.size(0) * volume_bytes(rows_, cols_, levels) / rows_;
    strip_rows_ =
        std::clamp<std::int64_t>(most_bytes / std::max<std::int64_t>(row_bytes, 1), 1, rows_);
    if (strip_rows_ < rows_) return;
    volume_.push_back(strip_volume(0, 0, rows_));
    for (std::size_t level = 1; level < features2_.size(); ++level) {
      const at::Tensor& map = features2_[level - 1];
      const at::Tensor finer = volume_.back().view({-1, 1, map.size(2), map.size(3)});
      volume_.push_back(
          at::avg_pool2d(finer, {2, 2}, {2, 2}).view({features1.size(0), positions, -1}));
    }
  }

  /// coords `[N, 2, h, w]`: positions (x, y) in the second map -> `[N, levels*(2r+1)^2, h, w]`; the
  /// x offset is the slow index of a level's channels.
  at::Tensor lookup(const at::Tensor& coords) const {
    const std::int64_t batch = features1_.size(0);
    std::vector<at::Tensor> strips;
    for (std::int64_t row = 0; row < rows_; row += strip_rows_) {
      const std::int64_t rows = std::min(strip_rows_, rows_ - row);
      const at::Tensor x = coords.select(1, 0).narrow(1, row, rows).reshape({-1});
      const at::Tensor y = coords.select(1, 1).narrow(1, row, rows).reshape({-1});
      std::vector<at::Tensor> levels;
      for (std::size_t level = 0; level < features2_.size(); ++level) {
        const at::Tensor volume = volume_.empty() ? strip_volume(level, row, rows) : volume_[level];
        const double scale = 1.0 / static_cast<double>(std::int64_t{1} << level);
        const at::Tensor& map = features2_[level];
        levels.push_back(sample(volume.reshape({x.size(0), 1, map.size(2), map.size(3)}), x * scale,
                                y * scale, radius_));
      }
      strips.push_back(at::cat(levels, 1).view({batch, rows, cols_, -1}));
    }
    return at::cat(strips, 1).permute({0, 3, 1, 2});
  }

 private:
  at::Tensor strip_volume(std::size_t level, std::int64_t first_row, std::int64_t rows) const {
    const at::Tensor queries = features1_.narrow(1, first_row * cols_, rows * cols_);
    return at::bmm(queries, features2_[level].flatten(2));
  }

  at::Tensor features1_;               ///< [N, h*w, C], divided by sqrt(C)
  std::vector<at::Tensor> features2_;  ///< per level [N, C, rows, cols]
  std::vector<at::Tensor> volume_;     ///< per level [N, h*w, rows*cols]; empty if too large
  std::int64_t rows_ = 0;
  std::int64_t cols_ = 0;
  std::int64_t radius_ = 0;
  std::int64_t strip_rows_ = 0;
};

at::Tensor pixel_grid(std::int64_t rows, std::int64_t cols, const at::TensorOptions& options) {
  const at::Tensor x = at::arange(cols, options).view({1, cols}).expand({rows, cols});
  const at::Tensor y = at::arange(rows, options).view({rows, 1}).expand({rows, cols});
  return at::stack({x, y}).unsqueeze(0);
}

Raft::Features chosen(const Raft::Features& features, const at::Tensor& indices) {
  return {features.map.index_select(0, indices), features.context.index_select(0, indices)};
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
  const at::NoGradGuard no_grad;
  const std::int64_t least = config().least_side();
  if (frames.size(2) < least || frames.size(3) < least || frames.size(2) % 8 != 0 ||
      frames.size(3) % 8 != 0) {
    throw Error(ExitCode::usage,
                fmt::format("RAFT needs frames of at least {0}x{0} pixels, sides multiples of 8; "
                            "these have {1}x{2}",
                            least, frames.size(3), frames.size(2)));
  }
  const at::Tensor x = frames.to(at::kFloat).contiguous(at::MemoryFormat::ChannelsLast);
  return {layers_->features(x), layers_->context(x)};
}

Raft::Flow Raft::flow(const Features& first, const Features& second) const {
  const at::NoGradGuard no_grad;
  const std::int64_t rows = first.map.size(2);
  const std::int64_t cols = first.map.size(3);
  const Correlation correlation(first.map, second.map, config().corr_levels, config().corr_radius,
                                run_.most_corr_bytes);
  at::Tensor hidden = at::tanh(first.context.narrow(1, 0, config().hidden));
  const at::Tensor context =
      at::relu(first.context.narrow(1, config().hidden, first.context.size(1) - config().hidden));
  const at::Tensor start = pixel_grid(rows, cols, first.map.options());
  at::Tensor flow = at::zeros({first.map.size(0), 2, rows, cols}, first.map.options());
  for (std::int64_t i = 0; i < run_.iterations; ++i) {
    hidden = layers_->update.advance(hidden, context, correlation.lookup(start + flow), flow);
    flow = flow + layers_->update.flow_step(hidden);
  }
  const auto mask = layers_->update.mask(hidden);
  const at::Tensor full =
      mask ? upsample_convex(flow, *mask)
           : 8 * at::upsample_bilinear2d(flow, {8 * rows, 8 * cols}, /*align_corners=*/true);
  return {full, flow};
}

Raft::Flow Raft::flow(const at::Tensor& image1, const at::Tensor& image2) const {
  const FlowPadding padding = plan_padding(image1.size(2), image1.size(3), run_.pad);
  const Features features = encode(pad_edges(at::cat({image1, image2}), padding));
  const auto maps = features.map.chunk(2), contexts = features.context.chunk(2);
  Flow result = flow({maps[0], contexts[0]}, {maps[1], contexts[1]});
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
    flows.push_back(crop_padding(flow(chosen(all, from[i]), chosen(all, to[i])).full, padding));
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

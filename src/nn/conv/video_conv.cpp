#include "nn/conv/video_conv.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

#include "nn/conv/onednn.h"
#include "nn/conv/winograd.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kTileSide = winograd_side(at::kFloat);  ///< output pixels
constexpr std::int64_t kTileSpan = kTileSide + 2;              ///< input pixels
constexpr std::int64_t kTilePoints = kTileSpan * kTileSpan;
constexpr std::int64_t kFilterPixels = 9;
constexpr std::int64_t kFloatBytes = sizeof(float);

// A panel of filters stays in the L1 cache while all rows of a block are multiplied by it.
constexpr std::int64_t kPanelInputs = 96;
constexpr std::int64_t kPanelOutputs = 48;

/// Tiles times output frames of a block. Every block reads all filters from memory.
constexpr std::int64_t kBlockRows = 256;

std::int64_t whole_lanes(std::int64_t channels) { return at::round_up(channels, lane_count); }

/// `[B, C, T, H, W]` -> `[B, T, H, W, C]` with adjacent channels, zero-padded to whole lanes.
at::Tensor in_whole_lanes(const at::Tensor& clip) {
  const at::Tensor pixels = clip.movedim(1, -1);
  const std::int64_t missing = whole_lanes(clip.size(1)) - clip.size(1);
  if (missing > 0) return at::constant_pad_nd(pixels, {0, missing}).contiguous();
  return pixels.stride(-1) == 1 ? pixels : pixels.contiguous();
}

/// G g G^T as a matrix `[points, 9]` that multiplies the flattened filter g.
const float* filter_transform() {
  static const auto matrix = [] {
    const at::Tensor units = at::eye(kFilterPixels, at::kDouble).view({kFilterPixels, 1, 3, 3});
    const at::Tensor points = winograd_filters(units, kTileSide).to(at::kFloat).contiguous();
    std::array<float, kTilePoints * kFilterPixels> values{};
    std::copy_n(points.const_data_ptr<float>(), values.size(), values.begin());
    return values;
  }();
  return matrix.data();
}

/// The transformed filters of one call. Keeping them would take four times the memory of the
/// weights, and transforming them again costs little beside the tiles of a whole frame.
class FilterPanels {
 public:
  /// weight `[O, C, taps, 3, 3]`.
  explicit FilterPanels(const at::Tensor& weight)
      : inputs_(whole_lanes(weight.size(1))),
        outputs_(whole_lanes(weight.size(0))),
        taps_(weight.size(2)),
        values_(at::empty({kTilePoints, outputs_ * taps_ * inputs_ + lane_count}, at::kFloat)) {
    RECORD_FUNCTION("oasis::video_conv_filters", std::vector<c10::IValue>());
    const std::int64_t panels = at::ceil_div(outputs_, kPanelOutputs);
    const float* transform = filter_transform();
    at::parallel_for(0, panels * taps_, 1, [&](std::int64_t begin, std::int64_t end) {
      for (std::int64_t i = begin; i < end; ++i) {
        fill(weight, transform, i / taps_ * kPanelOutputs, i % taps_);
      }
      onednn::release();
    });
  }

  std::int64_t inputs() const { return inputs_; }
  std::int64_t outputs() const { return outputs_; }
  std::int64_t taps() const { return taps_; }

  /// Of the panel that starts at output channel `first`.
  std::int64_t width(std::int64_t first) const { return std::min(kPanelOutputs, outputs_ - first); }

  /// `[inputs, width(first)]`.
  float* panel(std::int64_t point, std::int64_t first, std::int64_t tap) const {
    return values_.data_ptr<float>() + point * values_.stride(0) +
           (first * taps_ + tap * width(first)) * inputs_;
  }

 private:
  void fill(const at::Tensor& weight, const float* transform, std::int64_t first,
            std::int64_t tap) const;

  std::int64_t inputs_, outputs_, taps_;
  at::Tensor values_;
};

void FilterPanels::fill(const at::Tensor& weight, const float* transform, std::int64_t first,
                        std::int64_t tap) const {
  const auto from = weight.accessor<const float, 5>();
  const std::int64_t columns = width(first), size = lane_count * columns;
  const std::int64_t present_outputs = std::min(columns, weight.size(0) - first);
  std::vector<float> transposed;  // [9, lane_count, columns]
  for (std::int64_t input = 0; input < inputs_; input += lane_count) {
    const std::int64_t present_inputs = std::min(lane_count, weight.size(1) - input);
    transposed.assign(static_cast<std::size_t>(kFilterPixels * size), 0.0F);
    for (std::int64_t o = 0; o < present_outputs; ++o) {
      for (std::int64_t pixel = 0; pixel < kFilterPixels; ++pixel) {
        const float* values = &from[first + o][input][tap][pixel / 3][pixel % 3];
        float* to = transposed.data() + pixel * size + o;
        for (std::int64_t c = 0; c < present_inputs; ++c) {
          to[c * columns] = values[c * from.stride(1)];
        }
      }
    }
    onednn::multiply({kTilePoints, size, kFilterPixels}, {transform, kFilterPixels},
                     transposed.data(), {panel(0, first, tap) + input * columns, values_.stride(0)},
                     /*accumulate=*/false);
  }
}

/// One call of `video_conv`. Tiles are numbered by clip, row and column. A block is a range of them
/// in all frames; at each Winograd point it is a matrix `[frames * tiles, channels]`.
class VideoConvRun {
 public:
  VideoConvRun(const VideoFrames& input, std::int64_t frames, const at::Tensor& weight,
               const at::Tensor& bias, const at::Tensor& residual);

  /// `[B, T, H, W, O]`, with O in whole lanes.
  at::Tensor run() const;

 private:
  /// Tiles of a block that are adjacent in one row.
  struct Strip {
    std::int64_t clip, y, x;  ///< of its first output pixel
    std::int64_t tiles;
    std::int64_t offset;  ///< tiles of the block before it
  };

  std::vector<Strip> strips(std::int64_t first, std::int64_t tiles) const;
  void point_to_pixels(const at::Tensor& frame, const Strip& strip,
                       std::vector<const void*>& pixels) const;
  void multiply(std::int64_t point, std::int64_t tiles, const float* inputs, float* products) const;
  PixelRows target(std::int64_t frame, const Strip& strip) const;
  void run_block(std::int64_t first, std::int64_t tiles, float* buffer) const;

  FilterPanels filters_;
  std::int64_t in_frames_, out_frames_;
  int halvings_;                    ///< 1: every input pixel is seen twice in both directions
  std::vector<at::Tensor> frames_;  ///< each `[B, H, W, C]`
  at::Tensor bias_, slope_, zero_pixel_;
  at::Tensor out_, residual_;
  std::int64_t tile_rows_ = 0, tile_columns_ = 0;
};

VideoConvRun::VideoConvRun(const VideoFrames& input, std::int64_t frames, const at::Tensor& weight,
                           const at::Tensor& bias, const at::Tensor& residual)
    : filters_(weight),
      in_frames_(frames),
      out_frames_(frames - input.context),
      halvings_(input.upsample ? 1 : 0),
      bias_(at::constant_pad_nd(bias, {0, filters_.outputs() - bias.size(0)})),
      slope_(at::ones_like(bias_)),
      zero_pixel_(at::zeros({filters_.inputs()}, at::kFloat)) {
  for (const at::Tensor& part : input.parts) {
    for (const at::Tensor& frame : in_whole_lanes(part).unbind(1)) frames_.push_back(frame);
  }
  const at::Tensor& first = frames_.front();
  const std::int64_t height = first.size(1) << halvings_, width = first.size(2) << halvings_;
  out_ = at::empty({first.size(0), out_frames_, height, width, filters_.outputs()}, at::kFloat);
  if (residual.defined()) {
    residual_ = in_whole_lanes(residual);
    TORCH_CHECK(residual_.sizes() == out_.sizes(), "video_conv: the residual has the wrong shape");
  }
  tile_rows_ = at::ceil_div(height, kTileSide);
  tile_columns_ = at::ceil_div(width, kTileSide);
}

std::vector<VideoConvRun::Strip> VideoConvRun::strips(std::int64_t first,
                                                      std::int64_t tiles) const {
  std::vector<Strip> all;
  for (std::int64_t done = 0; done < tiles; done += all.back().tiles) {
    const std::int64_t row = (first + done) / tile_columns_;
    const std::int64_t column = (first + done) % tile_columns_;
    all.push_back({row / tile_rows_, row % tile_rows_ * kTileSide, column * kTileSide,
                   std::min(tiles - done, tile_columns_ - column), done});
  }
  return all;
}

/// Fills `pixels` as `winograd_inputs` takes them.
void VideoConvRun::point_to_pixels(const at::Tensor& frame, const Strip& strip,
                                   std::vector<const void*>& pixels) const {
  const auto from = frame.accessor<const float, 4>()[strip.clip];
  const std::int64_t columns = kTileSide * strip.tiles + 2, left = strip.x - 1;
  const std::int64_t end = std::min(columns, out_.size(3) - left);
  pixels.assign(static_cast<std::size_t>(kTileSpan * columns), zero_pixel_.const_data_ptr());
  for (std::int64_t i = 0; i < kTileSpan; ++i) {
    const std::int64_t y = strip.y - 1 + i;
    if (y < 0 || y >= out_.size(2)) continue;
    const auto line = from[y >> halvings_];
    const void** to = pixels.data() + i * columns;
    for (std::int64_t j = left < 0 ? 1 : 0; j < end; ++j) {
      to[j] = line[(left + j) >> halvings_].data();
    }
  }
}

void VideoConvRun::multiply(std::int64_t point, std::int64_t tiles, const float* inputs,
                            float* products) const {
  const std::int64_t in = filters_.inputs(), out = filters_.outputs();
  const std::int64_t context = in_frames_ - out_frames_;
  for (std::int64_t first = 0; first < out; first += kPanelOutputs) {
    const std::int64_t width = filters_.width(first);
    // The newest tap comes first, since only it is sure to reach every output frame.
    for (std::int64_t age = 0; age < filters_.taps(); ++age) {
      const std::int64_t skipped = std::max<std::int64_t>(0, age - context);
      const float* from = inputs + (context + skipped - age) * tiles * in;
      const float* panel = filters_.panel(point, first, filters_.taps() - 1 - age);
      float* to = products + skipped * tiles * out + first;
      for (std::int64_t c = 0; c < in; c += kPanelInputs) {
        onednn::multiply({(out_frames_ - skipped) * tiles, width, std::min(kPanelInputs, in - c)},
                         {from + c, in}, panel + c * width, {to, out}, age > 0 || c > 0);
      }
    }
  }
}

PixelRows VideoConvRun::target(std::int64_t frame, const Strip& strip) const {
  PixelRows to;
  to.out = out_.accessor<float, 5>()[strip.clip][frame][strip.y][strip.x].data();
  to.row_stride = out_.stride(2);
  to.column_stride = out_.stride(3);
  if (residual_.defined()) {
    to.residual = residual_.accessor<const float, 5>()[strip.clip][frame][strip.y][strip.x].data();
    to.residual_row_stride = residual_.stride(2);
    to.residual_column_stride = residual_.stride(3);
  }
  to.rows = std::min(kTileSide, out_.size(2) - strip.y);
  to.columns = std::min(kTileSide * strip.tiles, out_.size(3) - strip.x);
  to.channels = filters_.outputs();
  to.bias = bias_.const_data_ptr<float>();
  to.slope = slope_.const_data_ptr<float>();
  return to;
}

void VideoConvRun::run_block(std::int64_t first, std::int64_t tiles, float* buffer) const {
  const std::vector<Strip> block = strips(first, tiles);
  TileRow read{0, filters_.inputs(), in_frames_ * tiles};
  TileRow made{0, filters_.outputs(), out_frames_ * tiles};
  float* products = buffer;
  float* inputs = buffer + PointBuffer(read, made, at::kFloat).inputs_offset / kFloatBytes;
  std::vector<const void*> pixels;
  for (std::int64_t frame = 0; frame < in_frames_; ++frame) {
    for (const Strip& strip : block) {
      point_to_pixels(frames_[static_cast<std::size_t>(frame)], strip, pixels);
      read.tiles = strip.tiles;
      winograd_inputs(pixels.data(), read, at::kFloat,
                      inputs + (frame * tiles + strip.offset) * read.channels);
    }
  }
  for (std::int64_t point = 0; point < kTilePoints; ++point) {
    multiply(point, tiles, inputs + point * read.stride(), products + point * made.stride());
  }
  for (std::int64_t frame = 0; frame < out_frames_; ++frame) {
    for (const Strip& strip : block) {
      made.tiles = strip.tiles;
      winograd_outputs(products + (frame * tiles + strip.offset) * made.channels, kTileSide, made,
                       target(frame, strip), at::kFloat);
    }
  }
}

at::Tensor VideoConvRun::run() const {
  const std::int64_t tiles = out_.size(0) * tile_rows_ * tile_columns_;
  // Every thread gets the same number of blocks, which differ by at most one tile.
  const std::int64_t wanted = at::ceil_div(tiles * out_frames_, kBlockRows);
  const std::int64_t blocks =
      std::min(tiles, at::round_up<std::int64_t>(wanted, at::get_num_threads()));
  const std::int64_t most = at::ceil_div(tiles, blocks);
  const PointBuffer largest({most * in_frames_, filters_.inputs()},
                            {most * out_frames_, filters_.outputs()}, at::kFloat);
  at::parallel_for(0, blocks, 1, [&](std::int64_t begin, std::int64_t end) {
    const at::Tensor buffer = at::empty({largest.bytes / kFloatBytes}, at::kFloat);
    for (std::int64_t block = begin; block < end; ++block) {
      const std::int64_t first = block * tiles / blocks;
      run_block(first, (block + 1) * tiles / blocks - first, buffer.mutable_data_ptr<float>());
    }
    onednn::release();
  });
  return out_;
}

}  // namespace

bool supports_video_conv(const at::Tensor& x) {
  return x.is_cpu() && x.scalar_type() == at::kFloat && onednn::multiplies(at::kFloat);
}

at::Tensor video_conv(const VideoFrames& input, const at::Tensor& weight, const at::Tensor& bias,
                      const at::Tensor& residual) {
  RECORD_FUNCTION("oasis::video_conv", std::vector<c10::IValue>({input.parts.back(), weight}));
  std::int64_t frames = 0;
  for (const at::Tensor& part : input.parts) {
    const at::Tensor& first = input.parts.front();
    TORCH_CHECK(part.size(0) == first.size(0) && part.size(1) == weight.size(1) &&
                    part.sizes().slice(3) == first.sizes().slice(3),
                "video_conv: frames ", part.sizes(), " do not match the first frames ",
                first.sizes(), " and the weight ", weight.sizes());
    frames += part.size(2);
  }
  TORCH_CHECK(input.context < frames, "video_conv: there is no frame after the context");
  // Older taps would see nothing but zeros.
  const std::int64_t taps = std::min(weight.size(2), frames);
  const VideoConvRun conv(input, frames, weight.narrow(2, weight.size(2) - taps, taps), bias,
                          residual);
  return conv.run().narrow(-1, 0, weight.size(0)).contiguous().movedim(-1, 1);
}

std::int64_t video_conv_filter_bytes(std::int64_t in, std::int64_t out, std::int64_t taps) {
  return kTilePoints * taps * whole_lanes(in) * whole_lanes(out) * kFloatBytes;
}

}  // namespace oasis::nn

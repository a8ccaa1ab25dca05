#include "nn/conv/video_conv.h"

#include <ATen/Functions.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <numeric>
#include <utility>
#include <vector>

#include "nn/conv/frame_pool.h"
#include "nn/conv/onednn.h"
#include "nn/conv/video_conv_filters.h"
#include "nn/conv/video_conv_plan.h"
#include "nn/conv/weighted_sum.h"
#include "nn/conv/winograd.h"

namespace oasis::nn {
namespace {

constexpr std::int64_t kTileSide = kWinogradSide;  ///< in output pixels
constexpr std::int64_t kTileSpan = kTileSide + 2;  ///< in input pixels
constexpr std::int64_t kFloatBytes = sizeof(float);

/// Input channels per matmul, chosen so that a panel of filters stays in the L1 cache while all
/// rows of a block are multiplied by it.
constexpr std::int64_t kPanelInputs = 96;

/// The target number of matmul rows (tiles times product planes) per filter in one block. Every
/// block reads all filters from memory, so small blocks are inefficient.
constexpr std::int64_t kBlockRows = 256;
/// `kBlockRows` for Winograd along time. Its filters share no planes, so a block needs more memory
/// per row.
constexpr std::int64_t kWinogradBlockRows = 128;

/// The limit on tiles times channels in a strip whose frames are summed, so that the sums stay in
/// the L2 cache.
constexpr std::int64_t kSummedStripChannels = 768;

std::atomic<bool> video_conv_groups_enabled{true};

/// `[B, C, T, H, W]` -> `[B, T, H, W, C]` with contiguous rows, and with C zero-padded to a
/// multiple of `lane_count`.
at::Tensor in_whole_lanes(const at::Tensor& clip) {
  const at::Tensor pixels = clip.movedim(1, -1);
  const std::int64_t missing = whole_lanes(clip.size(1)) - clip.size(1);
  if (missing > 0) return at::constant_pad_nd(pixels, {0, missing}).contiguous();
  return pixels.stride(-1) == 1 && pixels.stride(-2) == clip.size(1) ? pixels : pixels.contiguous();
}

/// The inverse of `in_whole_lanes`. The result is in channels_last_3d.
at::Tensor from_whole_lanes(const at::Tensor& pixels, std::int64_t channels) {
  return pixels.narrow(-1, 0, channels).contiguous().movedim(-1, 1);
}

/// The frames of `[B, T, H, W, C]` tensors with contiguous rows.
class FrameList {
 public:
  void append(const at::Tensor& part) {
    for (const at::Tensor& frame : part.unbind(1)) frames_.push_back(frame);
    has_bf16_ = has_bf16_ || part.scalar_type() == at::kBFloat16;
  }
  bool has_bf16() const { return has_bf16_; }
  bool empty() const { return frames_.empty(); }
  /// Returns one frame as `[B, H, W, C]`.
  const at::Tensor& operator[](std::int64_t frame) const {
    return frames_[static_cast<std::size_t>(frame)];
  }
  /// Returns a row of a frame from column x on.
  WeightedArray term(std::int64_t frame, std::int64_t clip, std::int64_t y, std::int64_t x,
                     float factor) const {
    const at::Tensor& of = (*this)[frame];
    const at::IntArrayRef strides = of.strides();
    const std::int64_t index = clip * strides[0] + y * strides[1] + x * strides[2];
    return {static_cast<const char*>(of.const_data_ptr()) + index * of.element_size(), factor,
            of.scalar_type() == at::kBFloat16};
  }
  /// Returns a pixel of a float32 frame.
  float* pixel(std::int64_t frame, std::int64_t clip, std::int64_t y, std::int64_t x) const {
    return static_cast<float*>(const_cast<void*>(term(frame, clip, y, x, 1).values));
  }

 private:
  std::vector<at::Tensor> frames_;
  bool has_bf16_ = false;
};

struct VideoConvOperands {
  FrameList input, output;
  FrameList residual;  ///< empty, or of the same shape as `output`
  at::Tensor bias;     ///< zero-padded to a multiple of `lane_count`
  bool upsample = false;
  bool relu = false;  ///< supported only if each output frame is a single product plane
};

bool is_single_term(const VideoConvPlan::Sum& sum) {
  return sum.size() == 1 && sum.front().factor == 1;
}

/// Executes a `VideoConvPlan`. Tiles are numbered by clip, row and column. A block is a range of
/// tiles in all planes; at each Winograd point it is a matrix `[planes * tiles, channels]`.
class VideoConvRun {
 public:
  VideoConvRun(const VideoConvPlan& plan, const VideoConvFilters& filters,
               const VideoConvOperands& operands);

  void run() const;

 private:
  /// Tiles of a block that are adjacent in one row.
  struct Strip {
    std::int64_t clip, y, x;  ///< the position of the strip's first output pixel
    std::int64_t tiles;
    std::int64_t offset;  ///< the index of the strip's first tile within the block
  };

  /// The scratch memory of one thread.
  struct Workspace {
    at::Tensor points;  ///< transformed inputs and products, laid out as in `PointBuffer`
    at::Tensor planes;  ///< pixels of one strip: an input plane, or all product planes
    std::vector<const float*> pixels;
    std::vector<WeightedArray> terms;
  };

  std::vector<Strip> strips(std::int64_t first, std::int64_t tiles) const;
  void point_to_pixels(const VideoConvPlan::Sum& plane, const Strip& strip, Workspace& work) const;
  void multiply(std::int64_t point, std::int64_t tiles, const float* inputs, float* products) const;
  PixelRows pixel_rows(const Strip& strip, float* out, std::int64_t row_stride) const;
  void write_frames(const float* products, std::int64_t tiles, const Strip& strip) const;
  void write_sums(const float* products, std::int64_t tiles, const Strip& strip,
                  Workspace& work) const;
  void run_block(std::int64_t first, std::int64_t tiles, Workspace& work) const;

  const VideoConvPlan& plan_;
  const VideoConvFilters& filters_;
  const VideoConvOperands& operands_;
  std::int64_t height_, width_;  ///< the output size in pixels
  std::int64_t tile_rows_, tile_columns_;
  bool sums_;  ///< whether some planes are weighted sums of frames (Winograd along time), or cast
  std::int64_t strip_tiles_;
  at::Tensor bias_row_, zeros_, ones_;
};

VideoConvRun::VideoConvRun(const VideoConvPlan& plan, const VideoConvFilters& filters,
                           const VideoConvOperands& operands)
    : plan_(plan),
      filters_(filters),
      operands_(operands),
      height_(operands.output[0].size(1)),
      width_(operands.output[0].size(2)),
      tile_rows_(at::ceil_div(height_, kTileSide)),
      tile_columns_(at::ceil_div(width_, kTileSide)),
      sums_(operands.input.has_bf16() || !std::ranges::all_of(plan.inputs, is_single_term) ||
            !std::ranges::all_of(plan.outputs, is_single_term)),
      strip_tiles_(sums_ ? std::max<std::int64_t>(2, kSummedStripChannels / filters.inputs())
                         : tile_columns_),
      bias_row_(operands.bias.repeat(sums_ ? kTileSide * strip_tiles_ : 1)),
      zeros_(at::zeros({std::max(filters.inputs(), filters.outputs())}, at::kFloat)),
      ones_(at::ones({filters.outputs()}, at::kFloat)) {}

std::vector<VideoConvRun::Strip> VideoConvRun::strips(std::int64_t first,
                                                      std::int64_t tiles) const {
  std::vector<Strip> all;
  for (std::int64_t done = 0; done < tiles; done += all.back().tiles) {
    const std::int64_t row = (first + done) / tile_columns_;
    const std::int64_t column = (first + done) % tile_columns_;
    all.push_back({row / tile_rows_, row % tile_rows_ * kTileSide, column * kTileSide,
                   std::min({tiles - done, tile_columns_ - column, strip_tiles_}), done});
  }
  return all;
}

/// Fills `work.pixels` with pointers to the strip's input pixels, as `winograd_inputs` expects.
void VideoConvRun::point_to_pixels(const VideoConvPlan::Sum& plane, const Strip& strip,
                                   Workspace& work) const {
  const int halvings = operands_.upsample ? 1 : 0;
  const std::int64_t channels = filters_.inputs();
  const std::int64_t columns = kTileSide * strip.tiles + 2, left = strip.x - 1;
  const std::int64_t begin = std::max<std::int64_t>(left, 0);
  const std::int64_t end = std::min(left + columns, width_);
  const std::int64_t first = begin >> halvings, count = ((end - 1) >> halvings) - first + 1;
  work.pixels.assign(static_cast<std::size_t>(kTileSpan * columns), zeros_.const_data_ptr<float>());
  for (std::int64_t i = 0; i < kTileSpan; ++i) {
    const std::int64_t y = strip.y - 1 + i;
    if (y < 0 || y >= height_) continue;
    work.terms.clear();
    for (const auto& [frame, factor] : plane) {
      work.terms.push_back(operands_.input.term(frame, strip.clip, y >> halvings, first, factor));
    }
    const auto* line = static_cast<const float*>(work.terms.front().values);
    if (!is_single_term(plane) || work.terms.front().is_bf16) {
      float* sum = work.planes.mutable_data_ptr<float>() + i * columns * channels;
      weighted_sum(work.terms, count * channels, sum);
      line = sum;
    }
    const float** to = work.pixels.data() + i * columns;
    for (std::int64_t x = begin; x < end; ++x) {
      to[x - left] = line + ((x >> halvings) - first) * channels;
    }
  }
}

void VideoConvRun::multiply(std::int64_t point, std::int64_t tiles, const float* inputs,
                            float* products) const {
  const std::int64_t in = filters_.inputs(), out = filters_.outputs();
  for (const VideoConvPlan::Product& product : plan_.products) {
    const float* from = inputs + product.input * tiles * in;
    for (std::int64_t first = 0; first < out; first += VideoConvFilters::kPanelOutputs) {
      const std::int64_t width = filters_.width(first);
      const float* panel = filters_.panel(point, product.filter, first);
      float* to = products + product.output * tiles * out + first;
      for (std::int64_t c = 0; c < in; c += kPanelInputs) {
        onednn::multiply({product.count * tiles, width, std::min(kPanelInputs, in - c)},
                         {from + c, in}, panel + c * width, {to, out}, product.accumulate || c > 0);
      }
    }
  }
}

/// Describes `out` as a destination for `winograd_outputs`, without bias, activation or residual.
PixelRows VideoConvRun::pixel_rows(const Strip& strip, float* out, std::int64_t row_stride) const {
  PixelRows to;
  to.out = out;
  to.row_stride = row_stride;
  to.column_stride = filters_.outputs();
  to.rows = std::min(kTileSide, height_ - strip.y);
  to.columns = std::min(kTileSide * strip.tiles, width_ - strip.x);
  to.channels = filters_.outputs();
  to.bias = zeros_.const_data_ptr<float>();
  to.slope = ones_.const_data_ptr<float>();
  return to;
}

/// Writes the output of a strip when each output frame is a single product plane.
void VideoConvRun::write_frames(const float* products, std::int64_t tiles,
                                const Strip& strip) const {
  const TileRow made{strip.tiles, filters_.outputs(), plan_.product_planes * tiles,
                     /*prefetch=*/true};
  std::int64_t frame = 0;
  for (const VideoConvPlan::Sum& sum : plan_.outputs) {
    PixelRows to = pixel_rows(strip, operands_.output.pixel(frame, strip.clip, strip.y, strip.x),
                              operands_.output[frame].stride(1));
    to.bias = bias_row_.const_data_ptr<float>();
    if (operands_.relu) to.slope = zeros_.const_data_ptr<float>();
    if (!operands_.residual.empty()) {
      to.residual = operands_.residual.pixel(frame, strip.clip, strip.y, strip.x);
      to.residual_row_stride = operands_.residual[frame].stride(1);
      to.residual_column_stride = made.channels;
    }
    winograd_outputs(products + (sum.front().index * tiles + strip.offset) * made.channels,
                     kTileSide, made, to);
    ++frame;
  }
}

/// Writes the output of a strip when output frames are weighted sums of product planes.
void VideoConvRun::write_sums(const float* products, std::int64_t tiles, const Strip& strip,
                              Workspace& work) const {
  const TileRow made{strip.tiles, filters_.outputs(), plan_.product_planes * tiles,
                     /*prefetch=*/true};
  const std::int64_t row_stride = kTileSide * strip.tiles * made.channels + lane_count;
  float* const planes = work.planes.mutable_data_ptr<float>();
  PixelRows to = pixel_rows(strip, planes, row_stride);
  for (std::int64_t plane = 0; plane < plan_.product_planes; ++plane) {
    to.out = planes + plane * kTileSide * row_stride;
    winograd_outputs(products + (plane * tiles + strip.offset) * made.channels, kTileSide, made,
                     to);
  }
  for (std::int64_t row = 0; row < to.rows; ++row) {
    const std::int64_t y = strip.y + row;
    std::int64_t frame = 0;
    for (const VideoConvPlan::Sum& sum : plan_.outputs) {
      work.terms.clear();
      for (const auto& [plane, factor] : sum) {
        work.terms.push_back({planes + (plane * kTileSide + row) * row_stride, factor});
      }
      work.terms.push_back({bias_row_.const_data_ptr<float>(), 1});
      if (!operands_.residual.empty()) {
        work.terms.push_back({operands_.residual.pixel(frame, strip.clip, y, strip.x), 1});
      }
      weighted_sum(work.terms, to.columns * made.channels,
                   operands_.output.pixel(frame++, strip.clip, y, strip.x));
    }
  }
}

void VideoConvRun::run_block(std::int64_t first, std::int64_t tiles, Workspace& work) const {
  const std::vector<Strip> block = strips(first, tiles);
  TileRow read{0, filters_.inputs(), std::ssize(plan_.inputs) * tiles, /*prefetch=*/true};
  const TileRow made{0, filters_.outputs(), plan_.product_planes * tiles};
  float* products = work.points.mutable_data_ptr<float>();
  float* inputs = products + PointBuffer(read, made).inputs_offset;
  for (const Strip& strip : block) {
    read.tiles = strip.tiles;
    float* to = inputs + strip.offset * read.channels;
    for (const VideoConvPlan::Sum& plane : plan_.inputs) {
      point_to_pixels(plane, strip, work);
      winograd_inputs(work.pixels.data(), kTileSide, read, to);
      to += tiles * read.channels;
    }
  }
  for (std::int64_t point = 0; point < VideoConvFilters::kPoints; ++point) {
    multiply(point, tiles, inputs + point * read.stride(), products + point * made.stride());
  }
  for (const Strip& strip : block) {
    sums_ ? write_sums(products, tiles, strip, work) : write_frames(products, tiles, strip);
  }
}

void VideoConvRun::run() const {
  const std::int64_t tiles = operands_.output[0].size(0) * tile_rows_ * tile_columns_;
  const std::int64_t planes =
      std::ranges::max(plan_.products, {}, &VideoConvPlan::Product::count).count;
  // The blocks divide evenly among the threads, and their sizes differ by at most one tile.
  const std::int64_t wanted = at::ceil_div(tiles * planes, sums_ ? kWinogradBlockRows : kBlockRows);
  const std::int64_t blocks =
      std::min(tiles, at::round_up<std::int64_t>(wanted, at::get_num_threads()));
  const std::int64_t most = at::ceil_div(tiles, blocks), columns = kTileSide * strip_tiles_;
  const PointBuffer largest({most * std::ssize(plan_.inputs), filters_.inputs()},
                            {most * plan_.product_planes, filters_.outputs()});
  const std::int64_t strip_values =
      std::max(kTileSpan * (columns + 2) * filters_.inputs(),
               plan_.product_planes * kTileSide * (columns * filters_.outputs() + lane_count));
  const std::int64_t workers = std::min<std::int64_t>(blocks, at::get_num_threads());
  const at::Tensor points = pooled_empty({workers, largest.size}, at::kFloat);
  std::atomic<std::int64_t> next{0};
  at::parallel_for(0, workers, 1, [&](std::int64_t worker, std::int64_t /*end*/) {
    Workspace work;
    work.points = points[worker];
    if (sums_) work.planes = at::empty({strip_values}, at::kFloat);
    for (std::int64_t block = next++; block < blocks; block = next++) {
      const std::int64_t first = block * tiles / blocks;
      run_block(first, (block + 1) * tiles / blocks - first, work);
    }
    onednn::release();
  });
}

VideoConvPlan plan_video_conv(const VideoFramesLayout& input, const at::Tensor& weight) {
  const std::int64_t frames = std::reduce(input.part_frames.begin(), input.part_frames.end());
  TORCH_CHECK(input.context < frames, "video_conv: there is no frame after the context");
  return causal_conv_plan(frames, input.context, weight.size(2),
                          video_conv_groups_enabled ? input.group : 1);
}

}  // namespace

bool supports_video_conv(const at::Tensor& x) {
  return x.is_cpu() && x.scalar_type() == at::kFloat && onednn::multiplies(at::kFloat);
}

void set_video_conv_temporal_winograd(bool enabled) { video_conv_groups_enabled = enabled; }

VideoFramesLayout layout_of(const VideoFrames& input) {
  VideoFramesLayout layout{{}, input.context, input.upsample, input.group};
  for (const at::Tensor& part : input.parts) layout.part_frames.push_back(part.size(2));
  return layout;
}

at::Tensor video_conv(const VideoFrames& input, const at::Tensor& weight, const at::Tensor& bias,
                      const at::Tensor& residual, bool relu) {
  RECORD_FUNCTION("oasis::video_conv", std::vector<c10::IValue>({input.parts.back(), weight}));
  const at::Tensor& first = input.parts.front();
  VideoConvOperands operands;
  for (const at::Tensor& part : input.parts) {
    TORCH_CHECK(part.size(0) == first.size(0) && part.size(1) == weight.size(1) &&
                    part.sizes().slice(3) == first.sizes().slice(3),
                "video_conv: frames ", part.sizes(), " do not match the first frames ",
                first.sizes(), " and the weight ", weight.sizes());
    operands.input.append(in_whole_lanes(part));
  }
  const VideoConvPlan plan = plan_video_conv(layout_of(input), weight);
  const VideoConvFilters filters(weight, plan.filters, /*transposed=*/false);
  const std::int64_t scale = input.upsample ? 2 : 1;
  const at::Tensor out =
      pooled_empty({first.size(0), std::ssize(plan.outputs), scale * first.size(3),
                    scale * first.size(4), filters.outputs()},
                   at::kFloat);
  operands.output.append(out);
  if (residual.defined()) {
    const at::Tensor added = in_whole_lanes(residual);
    TORCH_CHECK(added.sizes() == out.sizes(), "video_conv: the residual has the wrong shape");
    operands.residual.append(added);
  }
  operands.bias = at::constant_pad_nd(bias, {0, filters.outputs() - bias.size(0)});
  operands.upsample = input.upsample;
  operands.relu = relu;
  VideoConvRun(plan, filters, operands).run();
  return from_whole_lanes(out, weight.size(0));
}

std::vector<at::Tensor> video_conv_input_gradients(const at::Tensor& gradient,
                                                   const VideoFramesLayout& input,
                                                   const at::Tensor& weight) {
  RECORD_FUNCTION("oasis::video_conv_input_gradients",
                  std::vector<c10::IValue>({gradient, weight}));
  const VideoConvPlan plan = transposed_plan(plan_video_conv(input, weight));
  TORCH_CHECK(gradient.size(1) == weight.size(0) && gradient.size(2) == plan.input_frames,
              "video_conv: the gradient ", gradient.sizes(), " should have ", weight.size(0),
              " channels and ", plan.input_frames, " frames");
  const VideoConvFilters filters(weight, plan.filters, /*transposed=*/true);
  VideoConvOperands operands;
  operands.input.append(in_whole_lanes(gradient));
  std::vector<at::Tensor> parts;
  for (const std::int64_t frames : input.part_frames) {
    parts.push_back(
        at::empty({gradient.size(0), frames, gradient.size(3), gradient.size(4), filters.outputs()},
                  at::kFloat));
    operands.output.append(parts.back());
  }
  operands.bias = at::zeros({filters.outputs()}, at::kFloat);
  VideoConvRun(plan, filters, operands).run();
  for (at::Tensor& part : parts) {
    if (input.upsample) part = part.unflatten(3, {-1, 2}).unflatten(2, {-1, 2}).sum({3, 5});
    part = from_whole_lanes(part, weight.size(1));
  }
  return parts;
}

at::Tensor image_conv(const at::Tensor& images, const VideoConvFilters& filters,
                      const at::Tensor& bias, bool relu) {
  RECORD_FUNCTION("oasis::image_conv", std::vector<c10::IValue>({images}));
  TORCH_CHECK(whole_lanes(images.size(1)) == filters.inputs(), "image_conv: images ",
              images.sizes(), " do not match the filters");
  VideoConvOperands operands;
  operands.input.append(in_whole_lanes(images.unsqueeze(2)));
  const at::Tensor out =
      at::empty({images.size(0), 1, images.size(2), images.size(3), filters.outputs()}, at::kFloat);
  operands.output.append(out);
  operands.bias = at::constant_pad_nd(bias, {0, filters.outputs() - bias.size(0)});
  operands.relu = relu;
  const VideoConvPlan plan = causal_conv_plan(/*frames=*/1, /*context=*/0, /*taps=*/1, /*group=*/1);
  if (out.numel() > 0) VideoConvRun(plan, filters, operands).run();
  return from_whole_lanes(out.squeeze(1), bias.size(0));
}

std::int64_t video_conv_filter_bytes(std::int64_t in, std::int64_t out) {
  return VideoConvFilters::kPoints * kTileSpan * whole_lanes(in) * whole_lanes(out) * kFloatBytes;
}

std::int64_t video_conv_block_bytes(std::int64_t channels) {
  // A block has the shape of the filters, with its rows in place of the input channels.
  return at::get_num_threads() * video_conv_filter_bytes(kWinogradBlockRows, channels);
}

}  // namespace oasis::nn

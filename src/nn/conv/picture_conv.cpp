#include "nn/conv/picture_conv.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>
#include <ATen/ceil_div.h>
#include <ATen/record_function.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "core/cpu_clones.h"
#include "core/work_step.h"
#include "nn/conv/activated_conv.h"
#include "nn/conv/onednn.h"
#include "nn/conv/tile_conv.h"
#include "nn/conv/winograd.h"
#include "nn/custom_kernels.h"
#include "oasis/core/device.h"

namespace oasis::nn {
namespace {

/// Input channels come in multiples of this: of bf16, two registers are read at once.
std::int64_t inner_step(c10::ScalarType precision) {
  return precision == at::kFloat ? lane_count : 2 * lane_count;
}

/// Returns `filters` `[n, C, O]` in float32, with zeros for missing channels.
at::Tensor padded_filters(const at::Tensor& filters) {
  const std::int64_t in = at::round_up(filters.size(1), lane_count) - filters.size(1);
  const std::int64_t out = at::round_up(filters.size(2), lane_count) - filters.size(2);
  return at::constant_pad_nd(filters.to(at::kFloat), {0, out, 0, in}).contiguous();
}

at::Tensor padded_values(const at::Tensor& values) {
  const at::Tensor wide = values.to(at::kCPU, at::kFloat);
  return at::constant_pad_nd(wide, {0, at::round_up(wide.size(0), lane_count) - wide.size(0)});
}

/// One convolution by small matrix products, whose channels are padded already.
struct ConvRun {
  at::Tensor in, out, residual, again;
  at::Tensor weight, bias, slope;
  std::int64_t used_channels;  ///< of `in`; the others are zero
  int halvings = 0;            ///< 1: every pixel of `in` is seen twice in both directions
  bool gates = false;

  void direct() const;
  void winograd() const;

 private:
  std::int64_t side() const { return std::lround(std::sqrt(weight.size(0))) - 2; }  ///< of a tile

  /// The layout of the transformed `tiles` of `in` or `out`.
  TileRow tile_row(std::int64_t tiles, const at::Tensor& of) const {
    const std::int64_t slot = std::max(in.size(2), out.size(2));
    return {tiles, of.size(2), tiles, /*prefetch=*/false, slot, weight.size(0) + 1};
  }
  const char* pixel(std::int64_t y, std::int64_t x) const;
  PixelRows target(std::int64_t y, std::int64_t x, std::int64_t rows, std::int64_t columns) const;
  PixelWindow window(std::int64_t y, std::int64_t first, at::BFloat16* border) const;
  void winograd_part(std::int64_t row, std::int64_t first, std::int64_t tiles, float* buffer) const;
};

const char* ConvRun::pixel(std::int64_t y, std::int64_t x) const {
  return static_cast<const char*>(in.const_data_ptr()) +
         (y * in.stride(0) + x * in.stride(1)) * static_cast<std::int64_t>(in.element_size());
}

PixelRows ConvRun::target(std::int64_t y, std::int64_t x, std::int64_t rows,
                          std::int64_t columns) const {
  const auto place = [&](const at::Tensor& of) {
    return static_cast<char*>(of.data_ptr()) +
           (y * of.stride(0) + x * of.stride(1)) * static_cast<std::int64_t>(of.element_size());
  };
  PixelRows to;
  to.out = place(out);
  to.row_stride = out.stride(0);
  to.column_stride = out.stride(1);
  if (residual.defined()) {
    to.residual = place(residual);
    to.residual_row_stride = residual.stride(0);
    to.residual_column_stride = residual.stride(1);
  }
  if (again.defined()) {
    to.again = place(again);
    to.again_in_bf16 = again.scalar_type() == at::kBFloat16;
    to.again_row_stride = again.stride(0);
    to.again_column_stride = again.stride(1);
  }
  to.rows = std::min(rows, out.size(0) - y);
  to.columns = std::min(columns, out.size(1) - x);
  to.channels = out.size(2);
  to.bias = bias.const_data_ptr<float>();
  to.slope = slope.defined() ? slope.const_data_ptr<float>() : nullptr;
  to.gates = gates;
  return to;
}

/// `sums` `[columns, stride]` of a row of pixels.
template <typename T, bool smooth>
OASIS_CLONES void finish_row(const float* sums, std::int64_t stride, const PixelRows& to) {
  for (std::int64_t x = 0; x < to.columns; ++x) {
    for (std::int64_t c = 0; c < to.channels; c += lane_count) {
      Lanes value;
      load_lanes(value, sums + x * stride + c);
      to.finish<T, smooth>(value, 0, x, c);
    }
  }
}

/// What the pixels from `first` on of row y see. At the picture's edges it is a copy in `border`,
/// with zeros around the picture.
PixelWindow ConvRun::window(std::int64_t y, std::int64_t first, at::BFloat16* border) const {
  const std::int64_t height = in.size(0), width = in.size(1), channels = in.size(2);
  const std::int64_t columns = tile_conv_pixels + 2, left = first - 1;
  if (y > 0 && y + 1 < height && left >= 0 && left + columns <= width) {
    return {reinterpret_cast<const at::BFloat16*>(pixel(y - 1, left)), in.stride(0), in.stride(1)};
  }
  at::BFloat16* to = border;
  for (std::int64_t row = y - 1; row <= y + 1; ++row) {
    for (std::int64_t x = left; x < left + columns; ++x, to += channels) {
      if (row < 0 || row >= height || x < 0 || x >= width) {
        std::fill_n(to, channels, at::BFloat16(0));
      } else {
        std::copy_n(reinterpret_cast<const at::BFloat16*>(pixel(row, x)), channels, to);
      }
    }
  }
  return {border, columns * channels, channels};
}

void ConvRun::direct() const {
  RECORD_FUNCTION("oasis::direct_conv", std::vector<c10::IValue>());
  const std::int64_t width = at::round_up(out.size(1), tile_conv_pixels);
  const std::int64_t made = tile_conv_channels * weight.size(0);
  const bool wide = out.scalar_type() == at::kFloat;
  const auto sloped = wide ? finish_row<float, false> : finish_row<std::uint16_t, false>;
  const auto smooth = wide ? finish_row<float, true> : finish_row<std::uint16_t, true>;
  const auto finish = slope.defined() ? sloped : smooth;
  at::parallel_for(0, out.size(0), 1, [&](std::int64_t begin, std::int64_t end) {
    const at::Tensor row_sums = at::empty({width, made}, at::kFloat);
    const at::Tensor border = at::empty({3, tile_conv_pixels + 2, in.size(2)}, at::kBFloat16);
    auto* sums = row_sums.mutable_data_ptr<float>();
    auto* copy = border.mutable_data_ptr<at::BFloat16>();
    const TileConv convolve(weight);
    for (std::int64_t y = begin; y < end; ++y) {
      for (std::int64_t x = 0; x < width; x += tile_conv_pixels) {
        convolve(window(y, x, copy), sums + x * made);
      }
      finish(sums, made, target(y, 0, 1, width));
    }
  });
}

void ConvRun::winograd_part(std::int64_t row, std::int64_t first, std::int64_t tiles,
                            float* buffer) const {
  static const std::vector<float> outside(4096);  // a pixel of zeros
  const std::int64_t points = side() + 2, columns = side() * tiles + 2;
  std::vector<const float*> pixels(static_cast<std::size_t>(points * columns), outside.data());
  const std::int64_t left = side() * first - 1;
  const std::int64_t end = std::min(columns, (in.size(1) << halvings) - left);
  const std::int64_t step = in.stride(1);
  for (std::int64_t i = 0; i < points; ++i) {
    const std::int64_t y = side() * row - 1 + i;
    if (y < 0 || y >> halvings >= in.size(0)) continue;
    const auto* line = reinterpret_cast<const float*>(pixel(y >> halvings, 0));
    const float** seen = pixels.data() + i * columns;
    for (std::int64_t j = left < 0 ? 1 : 0; j < end; ++j) {
      seen[j] = line + ((left + j) >> halvings) * step;
    }
  }
  const TileRow read = tile_row(tiles, in), made = tile_row(tiles, out);
  float* products = buffer;
  float* inputs = buffer + PointBuffer(read, made).inputs_offset;
  winograd_inputs(pixels.data(), side(), read, inputs);
  for (std::int64_t point = 0; point < points * points; ++point) {
    onednn::multiply({tiles, made.channels, used_channels},
                     {inputs + point * read.stride(), read.tile_stride()},
                     weight.const_data_ptr<float>() + point * read.channels * made.channels,
                     {products + point * made.stride(), made.tile_stride()}, false);
  }
  winograd_outputs(products, side(), made,
                   target(side() * row, side() * first, side(), side() * tiles));
}

void ConvRun::winograd() const {
  RECORD_FUNCTION("oasis::winograd_conv", std::vector<c10::IValue>());
  const std::int64_t rows = at::ceil_div(out.size(0), side());
  const std::int64_t columns = at::ceil_div(out.size(1), side());
  // Enough tiles to amortise a matmul call, and few enough to stay in the caches.
  const std::int64_t most = std::max(in.size(2), out.size(2)) <= 64 ? 80 : 40;
  const std::int64_t parts = at::ceil_div(columns, most), tiles = at::ceil_div(columns, parts);
  at::parallel_for(0, rows * parts, 1, [&](std::int64_t begin, std::int64_t end) {
    const PointBuffer largest(tile_row(tiles, in), tile_row(tiles, out));
    const at::Tensor buffer = at::empty({largest.size}, at::kFloat);
    for (std::int64_t part = begin; part < end; ++part) {
      const std::int64_t first = part % parts * tiles;
      winograd_part(part / parts, first, std::min(tiles, columns - first),
                    buffer.mutable_data_ptr<float>());
    }
    onednn::release();
  });
}

/// Every pixel twice in both directions.
at::Tensor every_pixel_twice(const at::Tensor& picture) {
  const std::int64_t height = picture.size(0), width = picture.size(1);
  return picture.view({height, 1, width, 1, -1})
      .expand({height, 2, width, 2, -1})
      .reshape({2 * height, 2 * width, -1});
}

}  // namespace

ConvMethod fastest_conv(c10::ScalarType precision, c10::Device device) {
  if (!device.is_cpu()) return ConvMethod::torch;
  if (precision == at::kBFloat16 && has_matrix_units()) return ConvMethod::direct;
  return precision == at::kFloat && onednn::multiplies(precision) ? ConvMethod::winograd
                                                                  : ConvMethod::torch;
}

std::int64_t whole_channels(std::int64_t channels, c10::ScalarType precision, ConvMethod method) {
  return method == ConvMethod::torch ? channels : at::round_up(channels, inner_step(precision));
}

PictureConv::PictureConv(const at::Tensor& weight, const at::Tensor& bias, const at::Tensor& slope,
                         c10::ScalarType precision, c10::Device device, ConvMethod method,
                         ConvInput input, ConvActivation activation)
    : method_(method),
      input_(input),
      activation_(activation),
      in_channels_(weight.size(1)),
      out_channels_(weight.size(0)) {
  if (method == ConvMethod::torch) {
    weight_ = weight.to(precision).contiguous(at::MemoryFormat::ChannelsLast).to(device);
    bias_ = bias.to(device, precision);
    if (slope.defined()) slope_ = slope.to(device, precision);
    return;
  }
  const std::int64_t side =
      method == ConvMethod::large_winograd ? kLargeWinogradSide : kWinogradSide;
  weight_ = method == ConvMethod::direct ? tile_conv_filters(weight)
                                         : padded_filters(winograd_filters(weight, side));
  bias_ = padded_values(bias);
  if (activation != ConvActivation::prelu) return;
  slope_ = padded_values(slope.defined() ? slope : at::ones_like(bias));
}

void PictureConv::operator()(const at::Tensor& in, const at::Tensor& out,
                             const at::Tensor& residual, const at::Tensor& again) const {
  work_step();
  if (method_ == ConvMethod::torch) return run_torch(in, out, residual, again);
  const bool twice = input_ == ConvInput::doubled;
  ConvRun run{in, out, residual, again, weight_, bias_, slope_, in_channels_};
  run.gates = activation_ == ConvActivation::gate;
  const std::int64_t missing =
      at::round_up(in_channels_, inner_step(in.scalar_type())) - in_channels_;
  if (missing > 0) run.in = at::constant_pad_nd(in, {0, missing});
  if (twice && method_ != ConvMethod::direct) run.halvings = 1;
  if (twice && method_ == ConvMethod::direct) run.in = every_pixel_twice(run.in);
  const bool fits = out_channels_ % lane_count == 0;
  if (!fits) {
    run.out = at::empty({out.size(0), out.size(1), at::round_up(out_channels_, lane_count)},
                        out.options());
    run.residual =
        run.gates && residual.defined()
            ? at::constant_pad_nd(residual, {0, run.out.size(2) - out_channels_}).contiguous()
            : at::Tensor();
    run.again.reset();
  }
  method_ == ConvMethod::direct ? run.direct() : run.winograd();
  if (fits) return;
  const at::Tensor made = run.out.narrow(2, 0, out_channels_);
  out.copy_(residual.defined() && !run.gates ? made + residual : made);
  if (again.defined()) again.copy_(out);
}

at::Tensor PictureConv::operator()(const at::Tensor& in) const {
  const std::int64_t scale = input_ == ConvInput::doubled ? 2 : 1;
  at::Tensor out = at::empty({scale * in.size(0), scale * in.size(1), out_channels_}, in.options());
  (*this)(in, out);
  return out;
}

void PictureConv::run_torch(const at::Tensor& in, const at::Tensor& out, const at::Tensor& residual,
                            const at::Tensor& again) const {
  at::Tensor x = input_ == ConvInput::doubled ? every_pixel_twice(in) : in;
  // In this order, the batch gets the stride by which LibTorch recognises channels-last.
  x = x.unsqueeze(0).permute({0, 3, 1, 2});
  // cuDNN's convolution would add the bias in a pass of its own.
  x = conv_same(x, weight_, x.is_cuda() ? at::Tensor() : bias_);
  if (try_conv_epilogue(
          {x[0].permute({1, 2, 0}), out, bias_, slope_, 1, activation_, residual, again})) {
    return;
  }
  if (x.is_cuda()) x.add_(bias_.view({-1, 1, 1}));
  if (activation_ == ConvActivation::silu) at::silu_(x);
  if (activation_ == ConvActivation::prelu && slope_.defined()) x = at::prelu(x, slope_);
  x = x.squeeze(0).permute({1, 2, 0});
  if (activation_ == ConvActivation::gate) {
    const at::Tensor gate = x.sigmoid().sub_(0.5);
    out.copy_((residual.defined() ? x.add_(residual) : x).mul_(gate));
  } else {
    out.copy_(residual.defined() ? x + residual : x);
  }
  if (again.defined()) again.copy_(out);
}

double PictureConv::macs() const {
  return 9 * static_cast<double>(in_channels_) * static_cast<double>(out_channels_);
}

}  // namespace oasis::nn

#include "model/decoders/packed_rescaler.h"

#include <ATen/ATen.h>
#include <ATen/Parallel.h>

#include <utility>

#include "core/cpu_clones.h"
#include "model/bicubic_x4.h"
#include "nn/conv/spread_pixels.h"
#include "nn/conv/winograd.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {
namespace {

constexpr std::int64_t kBicubicReach = 2;
constexpr std::int64_t kBicubicSide = 2 * kBicubicReach + 1;
constexpr std::int64_t kSubpixels = kScale * kScale;

at::Tensor bicubic_filters() {
  const at::Tensor impulses =
      at::eye(kBicubicSide * kBicubicSide, at::kFloat).view({-1, 1, 1, kBicubicSide, kBicubicSide});
  return at::pixel_unshuffle(bicubic_x4(impulses).squeeze(2), kScale)
      .select(3, kBicubicReach)
      .select(2, kBicubicReach)
      .contiguous();
}

/// Writes one row `[width, 48]` of bicubic x4 before the pixel shuffle. `padded` points to the top
/// left tap in the first of three planes. A dense convolution would take three times the work.
OASIS_CLONES void bicubic_row(const float* padded, std::int64_t plane_stride, std::int64_t width,
                              const float* filters, float* out) {
  constexpr std::int64_t lanes = kSubpixels / 2;
  for (std::int64_t x = 0; x < width; ++x) {
    nn::HalfLanes sums[3][2] = {}, filter;
    for (std::int64_t dy = 0; dy < kBicubicSide; ++dy) {
      const float* pixels = padded + dy * (width + 2 * kBicubicReach) + x;
#pragma GCC unroll 10
      for (std::int64_t i = 0; i < 2 * kBicubicSide; ++i) {
        nn::load_lanes(filter, filters + (2 * kBicubicSide * dy + i) * lanes);
        for (int c = 0; c < 3; ++c) sums[c][i % 2] += filter * pixels[c * plane_stride + i / 2];
      }
    }
    for (int i = 0; i < 6; ++i, out += lanes) nn::store_lanes(sums[i / 2][i % 2], out);
  }
}

}  // namespace

PackedRescaler::PackedRescaler(const nn::NamedTensors& parameters, double negative_slope)
    : precision_(parameters.front().second.scalar_type()), bicubic_(bicubic_filters()) {
  nn::ConvMethod method = nn::fastest_conv(precision_, c10::kCPU);
  // The branch only adds detail to bicubic upscaling, so its rounding errors matter little.
  if (method == nn::ConvMethod::winograd) method = nn::ConvMethod::large_winograd;
  const std::int64_t width = parameters.front().second.size(0);
  const std::int64_t padding = nn::whole_channels(width, precision_, method) - width;
  for (std::size_t i = 0; i < parameters.size(); i += 2) {
    const bool last = i + 2 == parameters.size();
    const std::int64_t in = i == 0 ? 0 : padding, out = last ? 0 : padding;
    convs_.emplace_back(at::constant_pad_nd(parameters[i].second, {0, 0, 0, 0, 0, in, 0, out}),
                        at::constant_pad_nd(parameters[i + 1].second, {0, out}),
                        last ? at::Tensor() : at::full({width + out}, negative_slope, at::kFloat),
                        precision_, c10::kCPU, method);
  }
}

void PackedRescaler::upscale(const at::Tensor& frame, const at::Tensor& result) const {
  at::Tensor x = convs_.front()(frame.permute({1, 2, 0}).to(precision_).contiguous());
  at::Tensor next = at::empty_like(x);
  for (std::size_t i = 1; i + 1 < convs_.size(); ++i) {
    convs_[i](x, next);
    std::swap(x, next);
  }
  next.reset();
  const at::Tensor padded =
      at::replication_pad2d(frame, std::vector(4, kBicubicReach)).contiguous();
  const at::Tensor pixels = at::empty({frame.size(1), frame.size(2), 3 * kSubpixels}, at::kFloat);
  at::parallel_for(0, frame.size(1), 1, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t y = begin; y < end; ++y) {
      bicubic_row(padded.const_data_ptr<float>() + y * padded.stride(1), padded.stride(0),
                  frame.size(2), bicubic_.const_data_ptr<float>(),
                  pixels.data_ptr<float>() + y * pixels.stride(0));
    }
  });
  convs_.back()(x, pixels, /*residual=*/pixels);
  nn::spread_pixels(pixels, {}, result);
}

}  // namespace oasis::model

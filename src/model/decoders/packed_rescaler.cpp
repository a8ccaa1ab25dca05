#include "model/decoders/packed_rescaler.h"

#include <ATen/ATen.h>

#include <utility>

#include "model/bicubic_x4.h"
#include "nn/conv/spread_pixels.h"
#include "oasis/model/clip_model.h"

namespace oasis::model {
namespace {

constexpr std::int64_t kBicubicReach = 2;

at::Tensor bicubic_filters() {
  constexpr std::int64_t side = 2 * kBicubicReach + 1;
  const at::Tensor impulses = at::eye(3 * side * side, at::kFloat).view({-1, 3, 1, side, side});
  return at::pixel_unshuffle(bicubic_x4(impulses).squeeze(2), kScale)
      .select(3, kBicubicReach)
      .select(2, kBicubicReach)
      .t()
      .reshape({-1, 3, side, side})
      .contiguous(at::MemoryFormat::ChannelsLast);
}

}  // namespace

PackedRescaler::PackedRescaler(const nn::NamedTensors& parameters, double negative_slope)
    : precision_(parameters.front().second.scalar_type()), bicubic_(bicubic_filters()) {
  const nn::ConvMethod method = nn::fastest_conv(precision_, c10::kCPU);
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
      at::replication_pad2d(frame.unsqueeze(0), std::vector(4, kBicubicReach));
  const at::Tensor pixels = at::conv2d(padded, bicubic_)[0].permute({1, 2, 0}).contiguous();
  convs_.back()(x, pixels, /*residual=*/pixels);
  nn::spread_pixels(pixels, {}, result);
}

}  // namespace oasis::model

#include "infer/frame_transfer.h"

#include <ATen/ops/empty.h>
#include <ATen/ops/from_blob.h>
#include <c10/core/impl/VirtualGuardImpl.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "frame_ops/color/yuv420.h"
#include "infer/finite_output.h"

namespace oasis::infer {
namespace {

constexpr float kWhite = 1 << 14;

c10::Stream copy_stream(c10::Device device) {
  return c10::impl::VirtualGuardImpl(device.type())
      .getStreamFromGlobalPool(current_stream(device).device());
}

at::Tensor pinned_codes(at::IntArrayRef shape) {
  return at::empty(shape, at::TensorOptions().dtype(at::kShort).pinned_memory(true));
}

at::TensorOptions sample_type(const media::YuvLayout& layout) {
  return at::TensorOptions().dtype(layout.depth > 8 ? at::kShort : at::kByte);
}

/// Host memory for the planes of a frame that goes to `device` or comes from it.
at::Tensor host_samples(const media::YuvLayout& layout, c10::Device device) {
  const std::int64_t padding = media::kYuvPadding / layout.sample_bytes();
  return at::empty({layout.samples() + padding},
                   sample_type(layout).pinned_memory(!device.is_cpu()))
      .narrow(0, 0, layout.samples());
}

frame_ops::YuvFormat conversion_format(const media::YuvLayout& layout) {
  return {layout.matrix, layout.full_range, layout.depth, layout.chroma_location};
}

frame_ops::YuvPlanes plane_views(const at::Tensor& samples, const media::YuvLayout& layout) {
  const std::int64_t width = layout.width, rows = layout.chroma_height();
  const std::int64_t columns = layout.chroma_width(), pixels = width * layout.height;
  const at::Tensor luma = samples.narrow(0, 0, pixels).view({layout.height, width});
  const at::Tensor rest = samples.narrow(0, pixels, 2 * rows * columns);
  const at::Tensor chroma = layout.semi_planar ? rest.view({rows, columns, 2}).permute({2, 0, 1})
                                               : rest.view({2, rows, columns});
  return {luma, chroma.select(0, 0), chroma.select(0, 1)};
}

at::Tensor samples_to_rgb(at::Tensor samples, const media::YuvLayout& layout) {
  if (layout.shift() > 0) {  // the shift of a signed word fills it with its top bit
    samples = samples.bitwise_right_shift(layout.shift()).bitwise_and_((1 << layout.depth) - 1);
  }
  return frame_ops::yuv_to_rgb(plane_views(samples, layout), conversion_format(layout));
}

at::Tensor rgb_to_samples(const at::Tensor& rgb, const media::YuvLayout& layout,
                          at::Tensor samples) {
  frame_ops::rgb_to_yuv(rgb, conversion_format(layout), plane_views(samples, layout));
  if (layout.shift() > 0) samples.bitwise_left_shift_(layout.shift());
  return samples;
}

at::Tensor pack_rgb(media::Frame frame, c10::Device device) {
  const std::array<std::int64_t, 3> shape{3, frame.height, frame.width};
  if (device.is_cpu()) {
    const auto kept = std::make_shared<media::Frame>(std::move(frame));
    return at::from_blob(
        kept->rgb.data(), shape, [kept](void*) {}, at::kFloat);
  }
  at::Tensor codes = pinned_codes(shape);
  std::transform(frame.rgb.begin(), frame.rgb.end(), codes.mutable_data_ptr<std::int16_t>(),
                 [](float value) {
                   const float code = std::clamp(value * kWhite, -32768.0F, 32767.0F);
                   return static_cast<std::int16_t>(std::lrint(code));
                 });
  return codes;
}

Download download_rgb(const at::Tensor& picture) {
  if (picture.is_cpu()) return {picture.contiguous()};
  const at::Tensor codes =
      picture.contiguous().mul(kWhite).round_().clamp_(-32768, 32767).to(at::kShort);
  const at::Tensor host = pinned_codes(codes.sizes());
  host.copy_(codes, /*non_blocking=*/true);
  const auto copied = std::make_shared<c10::Event>(picture.device().type());
  copied->record(current_stream(picture.device()));
  return {host, std::nullopt, copied};
}

media::Frame unpack_rgb(const at::Tensor& samples) {
  media::Frame frame;
  frame.resize(static_cast<int>(samples.size(2)), static_cast<int>(samples.size(1)));
  if (samples.is_floating_point()) {
    std::copy_n(samples.const_data_ptr<float>(), samples.numel(), frame.rgb.begin());
    return frame;
  }
  const auto* codes = samples.const_data_ptr<std::int16_t>();
  std::transform(codes, codes + samples.numel(), frame.rgb.begin(),
                 [](std::int16_t code) { return static_cast<float>(code) / kWhite; });
  return frame;
}

}  // namespace

Size PackedFrame::size() const {
  return yuv ? Size{yuv->width, yuv->height} : Size{samples.size(2), samples.size(1)};
}

bool PackedFrame::equals(const PackedFrame& other) const {
  return yuv == other.yuv && size() == other.size() &&
         std::memcmp(samples.const_data_ptr(), other.samples.const_data_ptr(), samples.nbytes()) ==
             0;
}

PackedFrame pack(media::NativeFrame native, c10::Device device) {
  if (!native.yuv) return {pack_rgb(std::move(native.frame), device)};
  const at::Tensor samples = host_samples(native.yuv->layout, device);
  media::pack_planes(*native.yuv, samples.mutable_data_ptr());
  return {samples, native.yuv->layout};
}

media::NativeFrame Download::wait() const {
  if (copied) copied->synchronize();
  if (checksum.defined()) require_finite_output(*checksum.const_data_ptr<float>());
  if (!yuv) return {unpack_rgb(samples)};
  return {media::Frame(), media::packed_image(*yuv, samples.const_data_ptr(),
                                              std::make_shared<at::Tensor>(samples))};
}

at::Tensor FrameTransfer::upload(const PackedFrame& frame) {
  if (frame.yuv) return upload_yuv(frame.samples, *frame.yuv);
  if (device_.is_cpu()) return frame.samples;
  return frame.samples.to(device_, at::kShort, /*non_blocking=*/true).to(at::kFloat).div_(kWhite);
}

Download FrameTransfer::download(const at::Tensor& picture, const at::Tensor& checksum) {
  at::Tensor on_host = checksum;
  const auto copy_checksum = [&] {
    if (!checksum.defined() || device_.is_cpu()) return;
    on_host = at::empty({}, at::TensorOptions(at::kFloat).pinned_memory(true)).zero_();
    on_host.copy_(checksum, /*non_blocking=*/true);
  };
  if (!output_) copy_checksum();
  Download frame = output_ ? download_yuv(picture, *output_, copy_checksum) : download_rgb(picture);
  frame.checksum = on_host;
  frame.checksum_on_device = checksum;
  return frame;
}

at::Tensor FrameTransfer::upload_yuv(const at::Tensor& samples, const media::YuvLayout& layout) {
  if (device_.is_cpu()) return samples_to_rgb(samples, layout);
  if (!uploads_) uploads_.emplace(copy_stream(device_), current_stream(device_));
  at::Tensor rgb;
  uploads_->pass([&] { return samples.to(device_, samples.scalar_type(), /*non_blocking=*/true); },
                 [&](const at::Tensor& staged) { rgb = samples_to_rgb(staged, layout); });
  return rgb;
}

Download FrameTransfer::download_yuv(const at::Tensor& picture, const media::YuvLayout& layout,
                                     const std::function<void()>& copy_more) {
  const at::Tensor host = host_samples(layout, device_);
  if (device_.is_cpu()) return {rgb_to_samples(picture, layout, host), layout};
  if (!downloads_) downloads_.emplace(current_stream(device_), copy_stream(device_));
  const auto convert = [&] {
    return rgb_to_samples(picture, layout,
                          at::empty({layout.samples()}, sample_type(layout).device(device_)));
  };
  const auto copy = [&](const at::Tensor& staged) {
    host.copy_(staged, /*non_blocking=*/true);
    copy_more();
  };
  return {host, layout, downloads_->pass(convert, copy)};
}

}  // namespace oasis::infer

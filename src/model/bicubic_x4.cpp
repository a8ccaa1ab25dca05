#include "model/bicubic_x4.h"

#include <ATen/ATen.h>

#include "oasis/model/clip_model.h"

namespace oasis::model {
namespace {

constexpr std::int64_t reach = 2;  // The filter radius, in input pixels.
constexpr std::int64_t taps = 2 * reach + 1;

/// Returns the bicubic filters `[scale * scale, 1, taps, taps]`, one for each sub-pixel position.
/// They are the impulse responses of `at::upsample_bicubic2d`.
at::Tensor kernel(const at::Tensor& like, std::int64_t scale) {
  const at::Tensor single = at::eye(taps * taps, at::kDouble).view({-1, 1, taps, taps});
  const at::Tensor large = at::upsample_bicubic2d(single, {scale * taps, scale * taps},
                                                  /*align_corners=*/false);
  const std::int64_t middle = scale * reach;
  return large.narrow(2, middle, scale)
      .narrow(3, middle, scale)
      .reshape({taps * taps, scale * scale})
      .t()
      .reshape({scale * scale, 1, taps, taps})
      .to(like.options());
}

/// Upscales CPU frames `[N, 3, h, w]` with one convolution and a pixel shuffle. This is three times
/// as fast as `at::upsample_bicubic2d`, which computes one pixel at a time.
at::Tensor by_convolution(const at::Tensor& frames, std::int64_t scale) {
  const at::Tensor planes =
      at::replication_pad2d(frames.flatten(0, 1).unsqueeze(1), {reach, reach, reach, reach});
  return at::pixel_shuffle(at::conv2d(planes, kernel(planes, scale)), scale)
      .unflatten(0, {frames.size(0), frames.size(1)})
      .squeeze(2);
}

}  // namespace

at::Tensor bicubic_upscale(const at::Tensor& lq, std::int64_t scale) {
  if (scale == 1) return lq.clone();
  const at::Tensor frames = lq.transpose(1, 2).flatten(0, 1);
  const at::Tensor large =
      frames.device().is_cpu() && frames.scalar_type() == at::kFloat
          ? by_convolution(frames, scale)
          : at::upsample_bicubic2d(frames, {scale * lq.size(3), scale * lq.size(4)},
                                   /*align_corners=*/false);
  return large.unflatten(0, {lq.size(0), lq.size(2)}).transpose(1, 2);
}

at::Tensor bicubic_x4(const at::Tensor& lq) { return bicubic_upscale(lq, kScale); }

at::Tensor bicubic_downscale(const at::Tensor& video, std::int64_t scale) {
  return at::_upsample_bicubic2d_aa(video.flatten(0, 1),
                                    {video.size(3) / scale, video.size(4) / scale},
                                    /*align_corners=*/false)
      .unflatten(0, {video.size(0), video.size(1)});
}

}  // namespace oasis::model

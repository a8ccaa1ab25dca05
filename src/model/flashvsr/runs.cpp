#include "model/flashvsr/runs.h"

#include <ATen/TensorOperators.h>
#include <ATen/ops/empty.h>
#include <c10/util/ScopeExit.h>

#include <algorithm>
#include <vector>

namespace oasis::flashvsr {

std::int64_t FlashVsrRuns::largest_tensor(std::int64_t frames, std::int64_t height,
                                          std::int64_t width) const {
  const DecoderSettings& decoder = model_.settings().decoder;
  const std::int64_t pixels = model::kScale * model::kScale * height * width;
  const std::int64_t decoding = decoder.wan_vae
                                    ? decoder.wan_vae->largest_tensor({frames, height, width})
                                    : pixels * std::max(decoder.widths[2], decoder.widths[3]);
  return std::max(decoding, 3 * frames * pixels);
}

at::Tensor FlashVsrRuns::upscale(const at::Tensor& lq) {
  model_.keep_caches_small(false);
  model_.use_tiles({});
  const auto frees_caches = c10::make_scope_exit([this] { model_.reset(); });
  const at::Tensor result =
      at::empty({lq.size(0), 3, lq.size(2), model::kScale * lq.size(3), model::kScale * lq.size(4)},
                at::TensorOptions(at::kFloat).device(device()));
  for (std::int64_t clip = 0; clip < lq.size(0); ++clip) upscale_clip(lq[clip], result[clip]);
  return result.mul_(2).sub_(1);
}

/// Upscales `clip` `[3, F, h, w]` in [-1, 1] into `result` `[3, F, 4h, 4w]`, in which black is 0
/// and white is 1.
void FlashVsrRuns::upscale_clip(const at::Tensor& clip, const at::Tensor& result) {
  Stream stream(model_, options_);
  std::int64_t next = 0;
  const auto store = [&](const std::vector<at::Tensor>& finished) {
    for (const at::Tensor& frame : finished) result.select(1, next++).copy_(frame);
  };
  for (const at::Tensor& frame : clip.unbind(1)) store(stream.push((frame + 1) / 2));
  store(stream.end());
}

}  // namespace oasis::flashvsr

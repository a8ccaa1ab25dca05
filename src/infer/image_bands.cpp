#include "infer/image_bands.h"

#include <ATen/Functions.h>
#include <ATen/TensorOperators.h>

#include <algorithm>
#include <utility>

#include "infer/finite_output.h"
#include "infer/scene_driver.h"

namespace oasis::infer {
namespace {

/// Source pixels per band. The x4 result of such a band takes 400 MB.
constexpr std::int64_t kBandPixels = 1 << 21;
constexpr std::int64_t kLeastRows = 128;
constexpr std::int64_t kOverlap = 16;

}  // namespace

ImageBands::ImageBands(SceneModel& model, const model::ClipRules& rules, at::Tensor image,
                       const UpscaleSettings& settings)
    : model_(model),
      image_(std::move(image)),
      scale_(model.scale()),
      output_(settings.output),
      chain_(model, settings) {
  const std::int64_t height = image_.size(1);
  const std::int64_t overlap = std::max(kOverlap, rules.tile_overlap);
  const std::int64_t most = std::max(kLeastRows, kBandPixels / image_.size(2)) - overlap;
  const std::int64_t count = std::max<std::int64_t>(1, (height - overlap + most - 1) / most);
  bands_ =
      model::plan_axis(height, (height + (count - 1) * overlap + count - 1) / count, overlap, 1);
  std::vector<model::Span> enlarged;
  enlarged.reserve(bands_.size());
  // A per-frame network that unshuffles pixels must see them in the same phase in every band.
  const std::int64_t step = rules.frames_alone ? rules.size_step : 1;
  for (model::Span& band : bands_) {
    band = {band.first / step * step, band.count + band.first % step};
    enlarged.push_back({scale_ * band.first, scale_ * band.count});
  }
  weights_ = model::blend_weights(enlarged, scale_ * height);
  if (!rules.per_pixel_local) return;
  // Bands differ only at their edges, so each row is taken bit-exactly from one band, unblended.
  for (auto& weights : weights_) {
    for (double& weight : weights) weight = weight > 0.5 ? 1 : 0;
  }
}

at::Tensor ImageBands::next() {
  const Size source{image_.size(2), image_.size(1)};
  const bool whole = output_ == Size{scale_ * source.width, scale_ * source.height};
  return whole ? next_upscaled() : next_resized();
}

/// Upscales the given rows of the image: `[3, h, w]` -> `[3, H, W]`.
at::Tensor ImageBands::enlarge(const model::Span& rows) {
  const at::Tensor source =
      image_.narrow(1, rows.first, rows.count).contiguous().to(model_.device());
  std::vector<at::Tensor> results = upscale_scene(model_, {source}, model_.device());
  require_finite_output(results.front().sum().item<float>());
  return chain_.apply(source, std::move(results.front())).cpu();
}

at::Tensor ImageBands::next_upscaled() {
  if (band_ == bands_.size()) return {};
  const model::Span rows = bands_[band_];
  const at::Tensor weights = at::tensor(weights_[band_], at::kFloat).unsqueeze(1);
  const at::Tensor result = enlarge(rows).mul_(weights);
  if (shared_.defined()) result.narrow(1, 0, shared_.size(1)).add_(shared_);
  ++band_;
  const std::int64_t next = band_ < bands_.size() ? bands_[band_].first : rows.end();
  const std::int64_t finished = scale_ * (next - rows.first);
  shared_ = result.narrow(1, finished, result.size(1) - finished).clone();
  return result.narrow(1, 0, finished);
}

at::Tensor ImageBands::next_resized() {
  constexpr std::int64_t rows_at_once = 512;
  if (!resized_.defined()) {
    at::Tensor narrowed = at::empty({3, 1, scale_ * image_.size(1), output_.width}, at::kFloat);
    std::int64_t row = 0;
    for (at::Tensor rows = next_upscaled(); rows.defined(); rows = next_upscaled()) {
      const std::int64_t count = rows.size(1);
      narrowed.narrow(2, row, count)
          .copy_(resize_frames(rows.unsqueeze(1), {output_.width, count}));
      row += count;
    }
    resized_ = resize_frames(narrowed, output_).squeeze(1).clamp_(0, 1);
  }
  const std::int64_t count = std::min(rows_at_once, output_.height - row_);
  if (count == 0) return {};
  row_ += count;
  return resized_.narrow(1, row_ - count, count);
}

}  // namespace oasis::infer

#include "infer/clip_upscaler.h"

#include <ATen/ops/add.h>
#include <ATen/ops/pad.h>
#include <ATen/ops/scalar_tensor.h>
#include <ATen/ops/stack.h>
#include <ATen/ops/zeros.h>
#include <c10/core/GradMode.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

#include "core/interrupt.h"
#include "core/work_stage.h"
#include "infer/finite_output.h"
#include "model/reflection_pad.h"
#include "model/tiles.h"

namespace oasis::infer {
namespace {

/// One tile of frames `[3, h, w]` as `[1, 3, F, rows, cols]` in [-1, 1], padded beyond their edges.
at::Tensor cut_tile(const std::vector<at::Tensor>& frames, const model::Span& rows,
                    const model::Span& cols, bool reflects) {
  const std::int64_t height = std::min(rows.count, frames.front().size(1) - rows.first);
  const std::int64_t width = std::min(cols.count, frames.front().size(2) - cols.first);
  std::vector<at::Tensor> parts;
  parts.reserve(frames.size());
  for (const at::Tensor& frame : frames) {
    parts.push_back(frame.narrow(1, rows.first, height).narrow(2, cols.first, width));
  }
  at::Tensor clip = at::stack(parts, 1);
  at::add_out(clip, at::scalar_tensor(-1.0), clip, 2.0);
  const std::int64_t right = cols.count - width, below = rows.count - height;
  if (right > 0 || below > 0) {
    clip = reflects ? model::reflection_padded(clip, right, below)
                    : at::pad(clip, {0, right, 0, below}, "replicate");
  }
  return clip.unsqueeze(0);
}

/// The part of a latent `[..., h, w]` that a tile of the source covers.
at::Tensor latent_tile(const at::Tensor& latent, const model::Span& rows, const model::Span& cols) {
  constexpr std::int64_t stride = model::LatentModel::kStride;
  return latent.narrow(-2, rows.first / stride, rows.count / stride)
      .narrow(-1, cols.first / stride, cols.count / stride);
}

/// Later steps clamp infinity to black or white. NaN passes them all, and the check of the finished
/// frame finds it without waiting for a GPU.
void turn_infinity_into_nan(const at::Tensor& tile) {
  if (tile.is_cpu() && std::isfinite(tile.sum().item<float>())) return;
  tile.nan_to_num_(NAN, NAN, NAN);
}

}  // namespace

Tiling tiling_of(const SceneSettings& settings, const ModelPlan& plan) {
  return {plan.tile,    settings.tiles.overlap, settings.tiles.tile == Size{},
          plan.on_host, plan.dit_tile,          plan.dit_overlap.value_or(settings.tiles.overlap)};
}

std::int64_t padded_length(std::int64_t count, std::int64_t frame_step) {
  return (count - 1 + frame_step - 1) / frame_step * frame_step + 1;
}

ClipUpscaler::ClipUpscaler(model::ClipModel& model, const Tiling& tiling)
    : model_(model), tiling_(tiling) {}

void ClipUpscaler::lay_out(Size frame, c10::Device home) {
  if (frame == layout_.tiles.frame && home == layout_.device) return;
  const model::ClipRules rules = model_.rules();
  model::TilePlan tiles = model::tiles_for(rules, frame, tiling_.tile, tiling_.overlap);
  if (tiling_.shrinks) tiles = model::with_least_tiles(rules, tiles, tiling_.overlap);
  std::vector<at::Tensor> weights;
  if (tiles.count() > 1) weights = model::tile_weights(tiles, home, rules.scale);
  layout_ = {std::move(tiles), rules.scale, home, std::move(weights)};
}

at::Tensor ClipUpscaler::whole_latent(const std::vector<at::Tensor>& frames) {
  constexpr std::int64_t stride = model::LatentModel::kStride;
  const model::ClipRules rules = model_.rules();
  const model::TilePlan tiles =
      model::tiles_for(rules, layout_.tiles.frame, tiling_.dit_tile, tiling_.dit_overlap);
  const std::vector<at::Tensor> weights = model::tile_weights(tiles, device(), 1);
  dit_tiles_ = tiles.count();
  auto weight = weights.begin();
  at::Tensor whole;
  WorkStage stage("tile", tiles.count());
  for (const model::Span& rows : tiles.rows) {
    for (const model::Span& cols : tiles.cols) {
      stage.next();
      throw_if_interrupted();
      at::Tensor part = stages_->latent_of(cut_tile(frames, rows, cols, rules.reflects));
      if (tiles.count() == 1) return part;
      if (!whole.defined()) {
        whole = at::zeros({1, part.size(1), part.size(2), tiles.padded.height / stride,
                           tiles.padded.width / stride},
                          part.options());
      }
      latent_tile(whole, rows, cols)
          .addcmul_(part, weight->slice(0, 0, {}, stride).slice(1, 0, {}, stride));
      ++weight;
    }
  }
  return whole;
}

ClipResult ClipUpscaler::upscale_tiles(std::vector<at::Tensor> frames, std::int64_t padded) {
  const c10::NoGradGuard no_grad;
  lay_out({frames.front().size(2), frames.front().size(1)}, frames.front().device());
  for (at::Tensor& frame : frames) frame = frame.to(device());
  const auto count = static_cast<std::int64_t>(frames.size());
  const at::Tensor last = frames.back();
  frames.resize(static_cast<std::size_t>(padded), last);
  const model::ClipRules rules = model_.rules();
  const bool checks = device().is_cpu() && rules.frames_alone && !rules.per_pixel_local;
  const at::Tensor latent = tiling_.dit_tile == Size{} ? at::Tensor() : whole_latent(frames);
  const auto upscaled = [&](const model::Span& rows, const model::Span& cols) {
    const at::Tensor lq = cut_tile(frames, rows, cols, rules.reflects);
    if (!latent.defined()) return model_.upscale(lq);
    return stages_->decode(latent_tile(latent, rows, cols).contiguous(), lq);
  };
  ClipResult result(layout_, tiling_.on_host);
  WorkStage stage("tile", layout_.tiles.count());
  for (const model::Span& rows : layout_.tiles.rows) {
    for (const model::Span& cols : layout_.tiles.cols) {
      stage.next();
      throw_if_interrupted();
      const at::Tensor tile = upscaled(rows, cols);
      if (checks) require_finite_output(tile.sum().item<float>());
      // In place: nobody else holds the tile, which may be large.
      at::Tensor wanted = tile.detach().squeeze(0).narrow(1, 0, count);
      if (!checks && !rules.per_pixel_local) turn_infinity_into_nan(wanted);
      result.add(at::add_out(wanted, at::scalar_tensor(0.5), wanted, 0.5));  // to [0, 1]
    }
  }
  ++clips_;
  return result;
}

at::Tensor ClipUpscaler::upscale(const at::Tensor& frames, std::int64_t padded) {
  std::vector<at::Tensor> each = frames.unbind(1);
  ClipResult result = upscale_tiles(each, padded);
  std::int64_t number = 0;
  for (at::Tensor& frame : each) frame = result.take(number++);
  return at::stack(each, 1);
}

}  // namespace oasis::infer

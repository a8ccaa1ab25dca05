#include "model/flashvsr/scenes.h"

#include <ATen/TensorOperators.h>

#include <utility>

#include "model/tiles.h"

namespace oasis::flashvsr {
namespace {

constexpr std::int64_t kMostHeldBytes = std::int64_t{1} << 30;

}  // namespace

FlashVsrScenes::FlashVsrScenes(FlashVsr& model, const model::SceneSettings& settings,
                               bool caches_on_host)
    : model_(model),
      options_(stream_options(settings)),
      tiles_(settings.tiles),
      caches_on_host_(caches_on_host) {}

FlashVsrScenes::~FlashVsrScenes() {
  if (tile_count_ > 0) model_.use_tiles({});
}

void FlashVsrScenes::begin(const model::Scene& scene) {
  scene_ = scene;
  pushed_ = 0;
  finished_ = 0;
  is_laid_out_ = false;
  held_.clear();
  stream_.emplace(model_, options_);
}

std::vector<at::Tensor> FlashVsrScenes::push(const at::Tensor& frame) {
  // The outputs of the first `scene_.done` frames are not needed. Buffer these frames, so that the
  // model need not run at all if the scene ends within them. Buffering in 8 bits loses nothing,
  // because the model's input is quantised to 8 bits anyway.
  const auto held_bytes = static_cast<std::int64_t>(held_.size()) * frame.numel();
  if (++pushed_ <= scene_.done && held_bytes < kMostHeldBytes) {
    held_.push_back(frame.clamp(0, 1).mul_(255).round_().to(at::kCPU, at::kByte));
    return {};
  }
  std::vector<at::Tensor> results;
  for (const at::Tensor& held : held_) feed(held.to(at::kFloat) / 255, results);
  held_.clear();
  feed(frame, results);
  return results;
}

std::vector<at::Tensor> FlashVsrScenes::end() {
  std::vector<at::Tensor> results;
  if (pushed_ > scene_.done) take(stream_->end(), results);
  return results;
}

void FlashVsrScenes::feed(const at::Tensor& frame, std::vector<at::Tensor>& results) {
  if (!is_laid_out_) lay_out({frame.size(2), frame.size(1)});
  take(stream_->push(frame), results);
}

void FlashVsrScenes::lay_out(model::Size frame) {
  using model::kScale;
  const model::TilePlan plan = model::tiles_for(kTileRules, frame, tiles_.tile, tiles_.overlap);
  std::vector<Tile> tiles;
  if (plan.count() > 1) {
    const auto weights = model::tile_weights(plan, model_.device());
    for (const model::Span& rows : plan.rows) {
      for (const model::Span& cols : plan.cols) {
        tiles.push_back({kScale * rows.first, kScale * cols.first, kScale * rows.count,
                         kScale * cols.count, weights[tiles.size()]});
      }
    }
  }
  model_.keep_caches_small(caches_on_host_);
  model_.use_tiles(std::move(tiles));
  tile_count_ = plan.count();
  is_laid_out_ = true;
}

void FlashVsrScenes::take(const std::vector<at::Tensor>& finished,
                          std::vector<at::Tensor>& results) {
  for (const at::Tensor& frame : finished) {
    if (finished_++ >= scene_.done) results.push_back(frame);
  }
}

model::ModelWork FlashVsrScenes::work() const {
  return {model_.chunks(), tile_count_, model_.times()};
}

}  // namespace oasis::flashvsr

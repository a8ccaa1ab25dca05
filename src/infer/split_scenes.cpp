#include "infer/split_scenes.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "infer/clip_line.h"
#include "model/latent_model.h"
#include "model/model_copies.h"

namespace oasis::infer {
namespace {

using Replicas = std::vector<std::unique_ptr<model::ClipModel>>;

/// Drives the restorer on the DiT's tiles.
std::unique_ptr<SceneDriver> drive_restorer(model::ClipModel& restorer, SceneSettings settings,
                                            ModelPlan plan) {
  if (plan.dit_tile != Size{}) plan.tile = std::exchange(plan.dit_tile, {});
  settings.tiles.overlap = plan.dit_overlap.value_or(settings.tiles.overlap);
  return drive_scenes(restorer, settings, plan);
}

Tiling decoder_tiling(const SceneSettings& settings, ModelPlan plan) {
  plan.dit_tile = {};
  return tiling_of(settings, plan);
}

class SplitScenes final : public SceneDriver {
 public:
  SplitScenes(Replicas restorers, Replicas upscalers, const SceneSettings& settings,
              const ModelPlan& plan)
      : restorer_(std::move(restorers)),
        upscaler_(std::move(upscalers)),
        restoring_(drive_restorer(restorer_, settings, plan)),
        upscaling_(upscaler_, decoder_tiling(settings, plan)) {
    restoring_->deliver_to([this](const at::Tensor& frame) {
      const bool repeats = frame.is_same(std::exchange(restored_, frame));
      upscaling_.push(repeats ? ClipLine::Frames() : ClipLine::Frames{frame}, 1,
                      [this, repeats](ClipResult& result) {
                        if (!repeats) upscaled_ = result.take(0);
                        emit(upscaled_);
                      });
    });
  }

  c10::Device device() const override { return restoring_->device(); }
  std::int64_t scale() const override { return upscaler_.scale(); }
  std::string color_fix() const override { return restoring_->color_fix(); }

  void begin(const Scene& scene) override { restoring_->begin(scene); }
  void add_frame(const at::Tensor& frame) override { restoring_->add_frame(frame); }
  void end_scene() override { restoring_->end_scene(); }

  void flush() override {
    restoring_->flush();
    upscaling_.finish();
    restored_ = upscaled_ = at::Tensor();
  }

  ModelWork work() const override {
    ModelWork work = restoring_->work();
    const ModelWork decoding = upscaling_.work();
    work.tiles = decoding.tiles;
    work.times.decode = decoding.times.decode;
    return work;
  }

 private:
  model::ModelCopies restorer_, upscaler_;
  at::Tensor restored_, upscaled_;  ///< the latest result of each half
  std::unique_ptr<SceneDriver> restoring_;
  ClipLine upscaling_;
};

}  // namespace

std::unique_ptr<SceneDriver> drive_split_model(model::ClipModel& model,
                                               const SceneSettings& settings,
                                               const ModelPlan& plan) {
  Replicas restorers, upscalers;
  for (model::ClipModel* copy : model.copies()) {
    auto* stages = dynamic_cast<model::LatentModel*>(copy);
    std::optional<model::SplitModel> halves = stages == nullptr ? std::nullopt : stages->split();
    if (!halves) return nullptr;
    restorers.push_back(std::move(halves->restorer));
    upscalers.push_back(std::move(halves->upscaler));
  }
  return std::make_unique<SplitScenes>(std::move(restorers), std::move(upscalers), settings, plan);
}

}  // namespace oasis::infer

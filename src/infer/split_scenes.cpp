#include "infer/split_scenes.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "infer/capabilities.h"
#include "infer/clip_line.h"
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
    set_output({restoring_->device(), upscaler_.scale(), restoring_->color_fix()});
    restoring_->send_to([this](const SceneFrame& frame) {
      upscaling_.push(frame.repeats ? ClipLine::Frames() : ClipLine::Frames{frame.pixels}, 1,
                      [this, repeats = frame.repeats](ClipResult& result) {
                        if (!repeats) upscaled_ = result.take(0);
                        emit({upscaled_, repeats});
                      });
    });
  }

  void begin(const Scene& scene) override { restoring_->begin(scene); }
  void add_frame(const SceneFrame& frame) override { restoring_->add_frame(frame); }
  void end_scene() override { restoring_->end_scene(); }

  void flush() override {
    restoring_->flush();
    upscaling_.finish();
    upscaled_.reset();
  }

  ModelWork work() const override {
    ModelWork work = restoring_->work();
    const ModelWork decoding = upscaling_.work();
    work.tiles = std::max(work.tiles, decoding.tiles);
    work.times.decode = decoding.times.decode;
    return work;
  }

 private:
  model::ModelCopies restorer_, upscaler_;
  at::Tensor upscaled_;  ///< the latest result
  std::unique_ptr<SceneDriver> restoring_;
  ClipLine upscaling_;
};

}  // namespace

std::unique_ptr<SceneDriver> drive_split_model(model::ClipModel& model,
                                               const SceneSettings& settings,
                                               const ModelPlan& plan) {
  Replicas restorers, upscalers;
  for (model::ClipModel* copy : model.copies()) {
    std::optional<model::SplitModel> halves = Capabilities(*copy).split();
    if (!halves) return nullptr;
    restorers.push_back(std::move(halves->restorer));
    upscalers.push_back(std::move(halves->upscaler));
  }
  return std::make_unique<SplitScenes>(std::move(restorers), std::move(upscalers), settings, plan);
}

}  // namespace oasis::infer

#include "infer/cleaned_scenes.h"

#include <ATen/ops/avg_pool2d.h>

#include <algorithm>
#include <utility>

namespace oasis::infer {

CleanedScenes::CleanedScenes(std::unique_ptr<SceneDriver> cleaning,
                             std::unique_ptr<SceneDriver> enlarging, std::int64_t context)
    : cleaning_(std::move(cleaning)), enlarging_(std::move(enlarging)), context_(context) {
  copy_output(*enlarging_);
  cleaning_->send_to([this, factor = cleaning_->scale()](const SceneFrame& frame) {
    if (!frame.repeats) reduced_ = at::avg_pool2d(frame.pixels, {factor, factor}).clamp_(0, 1);
    // Without context, a resumed run could not tell the second model of a repeat.
    enlarging_->add_frame({reduced_, frame.repeats && context_ > 0});
  });
  enlarging_->send_to([this](const SceneFrame& frame) { emit(frame); });
}

void CleanedScenes::begin(const Scene& scene) {
  done_ = std::max<std::int64_t>(0, scene.done - context_);
  cleaning_->begin({scene.first, done_});
  enlarging_->begin(scene);
}

void CleanedScenes::add_frame(const SceneFrame& frame) {
  if (done_ > 0) {
    --done_;
    enlarging_->add_frame(frame);
  }
  cleaning_->add_frame(frame);
}

void CleanedScenes::end_scene() {
  cleaning_->end_scene();
  cleaning_->flush();
  enlarging_->end_scene();
}

ModelWork CleanedScenes::work() const {
  ModelWork work = enlarging_->work();
  const ModelWork cleaning = cleaning_->work();
  work.clips += cleaning.clips;
  work.times.project += cleaning.times.project;
  work.times.dit += cleaning.times.dit;
  work.times.decode += cleaning.times.decode;
  return work;
}

}  // namespace oasis::infer

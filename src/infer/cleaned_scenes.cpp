#include "infer/cleaned_scenes.h"

#include <ATen/ops/avg_pool2d.h>

#include <algorithm>
#include <utility>

namespace oasis::infer {

CleanedScenes::CleanedScenes(std::unique_ptr<SceneModel> cleaning,
                             std::unique_ptr<SceneModel> enlarging, std::int64_t context)
    : cleaning_(std::move(cleaning)), enlarging_(std::move(enlarging)), context_(context) {}

void CleanedScenes::deliver_to(const Receiver& receiver) {
  receiver_ = receiver;
  enlarging_->deliver_to(receiver);
  const Receiver enlarges = [this](const at::Tensor& frame) { enlarge({frame}); };
  cleaning_->deliver_to(receiver ? enlarges : Receiver());
}

void CleanedScenes::begin(const Scene& scene) {
  done_ = std::max<std::int64_t>(0, scene.done - context_);
  cleaning_->begin({scene.first, done_});
  enlarging_->begin(scene);
}

std::vector<at::Tensor> CleanedScenes::push(const at::Tensor& frame) {
  if (done_ > 0) {
    --done_;
    enlarging_->push(frame);
  }
  return enlarge(cleaning_->push(frame));
}

std::vector<at::Tensor> CleanedScenes::end() {
  std::vector<at::Tensor> results = enlarge(cleaning_->end());
  for (const at::Tensor& result : enlarge(cleaning_->finish())) results.push_back(result);
  for (const at::Tensor& result : enlarging_->end()) results.push_back(result);
  return results;
}

std::vector<at::Tensor> CleanedScenes::enlarge(const std::vector<at::Tensor>& cleaned) {
  std::vector<at::Tensor> results;
  const std::int64_t factor = cleaning_->scale();
  for (const at::Tensor& frame : cleaned) {
    // A new tensor at scale 1 too: a resumed run could not tell the second model of a repeat.
    const auto small = at::avg_pool2d(frame, {factor, factor}).clamp_(0, 1);
    for (const at::Tensor& result : enlarging_->push(small)) {
      receiver_ ? receiver_(result) : results.push_back(result);
    }
  }
  return results;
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

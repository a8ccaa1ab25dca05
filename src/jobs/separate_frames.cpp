#include "jobs/separate_frames.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace oasis::jobs {
namespace {

class SeparateFrames final : public infer::SceneModel {
 public:
  explicit SeparateFrames(std::unique_ptr<infer::SceneModel> model) : model_(std::move(model)) {}

  c10::Device device() const override { return model_->device(); }
  std::int64_t scale() const override { return model_->scale(); }
  std::string color_fix() const override { return model_->color_fix(); }

  void begin(const model::Scene& scene) override {
    next_ = scene.first;
    first_needed_ = scene.first + scene.done;
  }

  std::vector<at::Tensor> push(const at::Tensor& frame) override {
    const std::int64_t number = next_++;
    if (number < first_needed_) return {};
    model_->begin({number, 0});
    std::vector<at::Tensor> results = model_->push(frame);
    for (at::Tensor& result : model_->end()) results.push_back(std::move(result));
    return results;
  }

  std::vector<at::Tensor> end() override { return {}; }
  std::vector<at::Tensor> finish() override { return model_->finish(); }
  model::ModelWork work() const override { return model_->work(); }

 private:
  std::unique_ptr<infer::SceneModel> model_;
  std::int64_t next_ = 0;
  std::int64_t first_needed_ = 0;
};

}  // namespace

std::unique_ptr<infer::SceneModel> on_separate_frames(std::unique_ptr<infer::SceneModel> model) {
  return std::make_unique<SeparateFrames>(std::move(model));
}

}  // namespace oasis::jobs

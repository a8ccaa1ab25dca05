#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oasis/infer/scene_model.h"

namespace oasis::infer {

/// Two models in turn: the first takes noise and blocking away, the second enlarges what is left.
/// In between, frames are brought back to their size by averaging, so the scale is the second's.
class CleanedScenes : public SceneModel {
 public:
  /// `context`: how many of the frames that are done already `enlarging` looks at; 0 for a model
  /// that sees single frames.
  CleanedScenes(std::unique_ptr<SceneModel> cleaning, std::unique_ptr<SceneModel> enlarging,
                std::int64_t context = 0);

  c10::Device device() const override { return enlarging_->device(); }
  std::int64_t scale() const override { return enlarging_->scale(); }
  std::string color_fix() const override { return enlarging_->color_fix(); }
  void deliver_to(const Receiver& receiver) override;
  void begin(const Scene& scene) override;
  std::vector<at::Tensor> push(const at::Tensor& frame) override;
  std::vector<at::Tensor> end() override;
  std::vector<at::Tensor> finish() override { return enlarging_->finish(); }
  ModelWork work() const override;

 private:
  std::vector<at::Tensor> enlarge(const std::vector<at::Tensor>& cleaned);

  std::unique_ptr<SceneModel> cleaning_, enlarging_;
  Receiver receiver_;
  std::int64_t context_;
  std::int64_t done_ = 0;  ///< frames of the scene that are still to be passed over
};

}  // namespace oasis::infer

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// One model on several devices. Who does not ask for `copies` works with the first.
class ModelCopies : public ClipModel {
 public:
  /// At least one.
  explicit ModelCopies(std::vector<std::unique_ptr<ClipModel>> copies);

  at::Tensor upscale(const at::Tensor& lq) override { return first().upscale(lq); }
  c10::Device device() const override { return first().device(); }
  ClipRules rules() const override { return first().rules(); }
  std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                          std::int64_t width) const override {
    return first().peak_bytes(frames, height, width);
  }
  std::int64_t largest_tensor(std::int64_t frames, std::int64_t height,
                              std::int64_t width) const override {
    return first().largest_tensor(frames, height, width);
  }
  /// Throws `oasis::Error` (usage) for a model that has a way of its own: its clips need those
  /// before.
  std::unique_ptr<SceneModel> scenes(const SceneSettings& settings) override;
  std::vector<ClipModel*> copies() override;
  std::string description() const override { return first().description(); }

 private:
  ClipModel& first() const { return *copies_.front(); }

  std::vector<std::unique_ptr<ClipModel>> copies_;
};

}  // namespace oasis::model

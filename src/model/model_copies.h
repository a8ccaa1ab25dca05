#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oasis/model/clip_model.h"

namespace oasis::model {

/// Copies of one model on several devices. Calls go to the first copy; `copies` returns them all.
class ModelCopies : public ClipModel {
 public:
  /// `copies` must not be empty.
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
  /// Returns null, or throws `oasis::Error` (usage) if the model has its own `SceneModel`. The
  /// clips of such a model depend on earlier ones, so they cannot be split across devices.
  std::unique_ptr<SceneModel> scenes(const SceneSettings& settings) override;
  std::vector<ClipModel*> copies() override;
  std::string description() const override { return first().description(); }

 private:
  ClipModel& first() const { return *copies_.front(); }

  std::vector<std::unique_ptr<ClipModel>> copies_;
};

}  // namespace oasis::model

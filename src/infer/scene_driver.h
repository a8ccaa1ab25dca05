#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "infer/memory/model_plans.h"

namespace oasis::infer {

/// Base class for `SceneModel`s that output every finished frame through `emit`. It implements the
/// public `push`, `end` and `finish`, which pass frames to the receiver if one is set, and
/// otherwise return them.
class SceneDriver : public SceneModel {
 public:
  /// `push`, `end` and `finish`, for a caller that has set a receiver.
  virtual void add_frame(const at::Tensor& frame) = 0;
  virtual void end_scene() {}
  virtual void flush() {}

  void deliver_to(const Receiver& receiver) final { receiver_ = receiver; }
  std::vector<at::Tensor> push(const at::Tensor& frame) final {
    return collect([&] { add_frame(frame); });
  }
  std::vector<at::Tensor> end() final {
    return collect([&] { end_scene(); });
  }
  std::vector<at::Tensor> finish() final {
    return collect([&] { flush(); });
  }

 protected:
  void emit(const at::Tensor& frame) { receiver_ ? receiver_(frame) : ready_.push_back(frame); }

 private:
  template <typename Step>
  std::vector<at::Tensor> collect(const Step& step) {
    ready_.clear();
    step();
    return std::exchange(ready_, {});
  }

  Receiver receiver_;
  std::vector<at::Tensor> ready_;
};

/// Runs a model on scenes exactly as `plan` says: streaming, in cross-faded chunks, or frame by
/// frame. Throws `oasis::Error` (usage) if the plan or the settings do not suit the model.
std::unique_ptr<SceneDriver> drive_scenes(model::ClipModel& model, const SceneSettings& settings,
                                          const ModelPlan& plan);

/// Whether `drive_scenes` runs the model in chunks that reuse the results of repeated frames.
bool reuses_in_chunks(model::ClipModel& model, const SceneSettings& settings);

/// Upscales frames `[3, h, w]` as one scene, and returns the results on `destination`.
std::vector<at::Tensor> upscale_scene(SceneModel& model, const std::vector<at::Tensor>& frames,
                                      c10::Device destination);

}  // namespace oasis::infer

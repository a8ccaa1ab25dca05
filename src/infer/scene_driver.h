#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "infer/memory/model_plans.h"

namespace oasis::infer {

/// An input or output frame of a `SceneDriver`.
struct SceneFrame {
  at::Tensor pixels;
  /// Whether it equals the frame before it. A driver ignores this in the first input of a scene,
  /// and never sets it in the first output.
  bool repeats = false;
};

/// Base class for `SceneModel`s that output every finished frame through `emit`. It implements the
/// public `push`, `end` and `finish`, which pass frames to the receiver if one is set, and
/// otherwise return them.
class SceneDriver : public SceneModel {
 public:
  using Sink = std::function<void(const SceneFrame&)>;

  /// `deliver_to`, `push`, `end` and `finish`, for a driver that wraps this one.
  void send_to(Sink sink) { sink_ = std::move(sink); }
  virtual void add_frame(const SceneFrame& frame) = 0;
  virtual void end_scene() {}
  virtual void flush() {}

  c10::Device device() const final { return output_.device; }
  std::int64_t scale() const final { return output_.scale; }
  std::string color_fix() const final { return output_.color_fix; }
  void deliver_to(const Receiver& receiver) final {
    send_to(receiver ? [receiver](const SceneFrame& frame) { receiver(frame.pixels); } : Sink());
  }
  std::vector<at::Tensor> push(const at::Tensor& frame) final {
    // The public interface marks a repeat by passing the same tensor again.
    const bool repeats = frame.is_same(std::exchange(pushed_, frame));
    return collect([&] { add_frame({frame, repeats}); });
  }
  std::vector<at::Tensor> end() final {
    return collect([&] { end_scene(); });
  }
  std::vector<at::Tensor> finish() final {
    return collect([&] { flush(); });
  }

 protected:
  struct Output {
    c10::Device device = c10::kCPU;
    std::int64_t scale = 0;
    std::string color_fix;
  };
  /// Every constructor calls one of these two.
  void set_output(Output output) { output_ = std::move(output); }
  void copy_output(const SceneModel& of) { output_ = {of.device(), of.scale(), of.color_fix()}; }

  void emit(const SceneFrame& frame) { sink_ ? sink_(frame) : ready_.push_back(frame.pixels); }

 private:
  std::vector<at::Tensor> collect(const std::function<void()>& step) {
    ready_.clear();
    step();
    return std::exchange(ready_, {});
  }

  Output output_;
  Sink sink_;
  at::Tensor pushed_;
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

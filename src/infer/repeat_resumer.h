#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <utility>

#include "infer/scene_driver.h"

namespace oasis::infer {

/// Lets a driver resume inside a run of repeated frames with the results of an uninterrupted job:
/// the driver starts at the run's first frame, and its results before `Scene::done` are discarded.
class RepeatResumer final : public SceneDriver {
 public:
  /// A frame's result depends on at most `context` distinct frames up to it, itself included.
  RepeatResumer(std::unique_ptr<SceneDriver> driver, std::int64_t context)
      : context_(context), driver_(std::move(driver)) {
    copy_output(*driver_);
    driver_->send_to([this](const SceneFrame& frame) {
      const bool follows_gap = std::exchange(discarded_, --unwanted_ >= 0);
      if (!discarded_) emit({frame.pixels, frame.repeats && !follows_gap});
    });
  }

  void flush() override { driver_->flush(); }
  ModelWork work() const override { return driver_->work(); }

  void begin(const Scene& scene) override {
    scene_ = scene;
    next_ = unwanted_ = 0;
    runs_.clear();
  }

  void add_frame(const SceneFrame& frame) override {
    if (next_ > scene_.done) return driver_->add_frame(frame);
    if (runs_.empty() || !frame.repeats) runs_.emplace_back(next_, frame.pixels);
    if (std::ssize(runs_) > context_) runs_.pop_front();
    if (next_++ < scene_.done) return;
    if (scene_.done > 0) driver_->flush();  // No result of an earlier scene may be discarded.
    unwanted_ = scene_.done - runs_.back().first;
    driver_->begin({scene_.first, runs_.back().first});
    // The oldest kept frame replaces all earlier ones; the driver only needs to count them.
    for (std::int64_t number = 0; number < next_; ++number) {
      if (runs_.size() > 1 && runs_[1].first == number) runs_.pop_front();
      driver_->add_frame({runs_.front().second, /*repeats=*/number != runs_.front().first});
    }
    runs_.clear();
  }

  void end_scene() override {
    if (next_ > scene_.done) driver_->end_scene();
    if (unwanted_ > 0) driver_->flush();  // Unwanted results may still be pending on other devices.
  }

 private:
  const std::int64_t context_;
  Scene scene_;
  std::int64_t next_ = 0;      ///< frames received, up to the first wanted one
  std::int64_t unwanted_ = 0;  ///< results that are still to be discarded, if positive
  bool discarded_ = false;     ///< whether the latest result was discarded
  std::deque<std::pair<std::int64_t, at::Tensor>> runs_;  ///< first number and frame of each run
  std::unique_ptr<SceneDriver> driver_;
};

}  // namespace oasis::infer

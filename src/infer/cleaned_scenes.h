#pragma once

#include <cstdint>
#include <memory>

#include "infer/scene_driver.h"

namespace oasis::infer {

/// Two models in turn: the first takes noise and blocking away, the second enlarges what is left.
/// In between, frames are brought back to their size by averaging, so the scale is the second's.
class CleanedScenes : public SceneDriver {
 public:
  /// `context`: how many of the frames that are done already `enlarging` looks at. With at least
  /// one, a result that `cleaning` repeats is a repeated frame for `enlarging`.
  CleanedScenes(std::unique_ptr<SceneDriver> cleaning, std::unique_ptr<SceneDriver> enlarging,
                std::int64_t context = 0);

  void begin(const Scene& scene) override;
  void add_frame(const SceneFrame& frame) override;
  void end_scene() override;
  void flush() override { enlarging_->flush(); }
  ModelWork work() const override;

 private:
  at::Tensor reduced_;  ///< the latest input of `enlarging_`
  std::unique_ptr<SceneDriver> cleaning_, enlarging_;
  std::int64_t context_;
  std::int64_t done_ = 0;  ///< frames of the scene that are still to be passed over
};

}  // namespace oasis::infer

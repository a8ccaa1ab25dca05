#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "oasis/model/scene_model.h"

namespace oasis::model {

/// The memory that a stream needs besides the weights, in bytes.
struct StreamBytes {
  std::int64_t held = 0;     ///< on the device between chunks
  std::int64_t working = 0;  ///< on the device during a chunk, in addition to `held`
  std::int64_t host = 0;     ///< caches offloaded to the host; pinned if the device is a GPU
  std::int64_t frames = 0;   ///< how many frames a chunk returns
};

/// The interface between the memory planner and a `ClipModel` that caches earlier frames. Such a
/// model can stream a scene, keeping the caches of all tiles at once, or upscale short runs of
/// frames, one tile after another.
class StreamingModel {
 public:
  virtual ~StreamingModel() = default;

  /// Returns a model that streams scenes in tiles of `settings.tiles`. The tiles follow the
  /// `ClipRules` of the model that `runs` returns.
  virtual std::unique_ptr<SceneModel> stream(const SceneSettings& settings,
                                             bool caches_on_host) = 0;
  virtual StreamBytes stream_bytes(const TilePlan& tiles, bool caches_on_host) const = 0;

  /// Returns a view of this model that starts every clip with empty caches.
  virtual std::unique_ptr<ClipModel> runs(const SceneSettings& settings) = 0;
  /// Returns the run lengths, in frames, that fill the model's chunks exactly, longest first.
  virtual std::vector<std::int64_t> run_lengths() const = 0;
};

}  // namespace oasis::model

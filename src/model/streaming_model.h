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
  std::int64_t host = 0;     ///< caches that wait on the host; pinned if the device is a GPU
  std::int64_t frames = 0;   ///< how many frames a chunk returns
};

/// What a `ClipModel` with caches of earlier frames offers to the memory planner: it can stream a
/// scene, with all tiles side by side, or upscale short runs of frames, one tile after another.
class StreamingModel {
 public:
  virtual ~StreamingModel() = default;

  /// Streams scenes in tiles of `settings.tiles`, which follow the rules of `runs`.
  virtual std::unique_ptr<SceneModel> stream(const SceneSettings& settings,
                                             bool caches_on_host) = 0;
  virtual StreamBytes stream_bytes(const TilePlan& tiles, bool caches_on_host) const = 0;

  /// This model as one that starts every clip with empty caches.
  virtual std::unique_ptr<ClipModel> runs(const SceneSettings& settings) = 0;
  /// Lengths of runs that waste none of the model's chunks, longest first.
  virtual std::vector<std::int64_t> run_lengths() const = 0;
};

}  // namespace oasis::model

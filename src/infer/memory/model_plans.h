#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oasis/infer/scene_model.h"

namespace oasis::infer {

/// The chunking, tiling and offloading with which one model processes a video.
struct ModelPlan {
  /// Frames at a time: 1 for a per-frame model, 0 for a model that streams.
  std::int64_t chunk = 0;
  std::int64_t overlap = 0;  ///< frames that neighbouring chunks share
  Size tile = {};            ///< in source pixels, padded as the model needs it
  std::int64_t tiles = 1;    ///< per frame
  /// Whether a chunk's upscaled tiles, or a stream's caches, are offloaded to host RAM in 16 bits.
  bool on_host = false;
  /// The DiT's tile size, if a `LatentModel` tiles its DiT and its decoder differently (`tile` is
  /// then the decoder's); otherwise 0.
  Size dit_tile = {};
  std::int64_t dit_tiles = 0;  ///< DiT tiles per frame
  /// The overlap of the DiT's tiles, if it differs from `TileSettings::overlap`.
  std::optional<std::int64_t> dit_overlap = {};

  bool operator==(const ModelPlan&) const = default;
};

/// The memory use of a `ModelPlan`, excluding weights. The first three fields are bytes on the
/// model's device.
struct ModelCost {
  std::int64_t held = 0;     ///< always allocated: source frames, caches, the previous chunk's tail
  std::int64_t working = 0;  ///< while the model computes, in addition to `held`
  std::int64_t delivering = 0;  ///< while a finished frame is passed on, in addition to `held`
  std::int64_t host = 0;        ///< bytes of host RAM, `pinned` included
  std::int64_t pinned = 0;
  std::int64_t burst = 1;  ///< frames that are finished together
};

struct CostedPlan {
  ModelPlan plan;
  ModelCost cost;
  /// The estimated work, as pixels computed per pixel of the video, with penalties for copies to
  /// the host and for limiting the model's context.
  double work = 0;
  /// Whether the plan has the requested chunk length and tile size. If no tile size was requested,
  /// any tile counts as kept.
  bool keeps_chunk = true;
  bool keeps_tile = true;
};

/// The properties of the input video that affect memory use.
struct VideoExtent {
  Size frame = {};
  std::int64_t frames = 0;  ///< an upper bound on the frame count; 0: unknown
  bool hdr = false;
};

/// The plan that `settings` describe when memory is no concern.
ModelPlan unconstrained_plan(model::ClipModel& model, const SceneSettings& settings);

/// Every plan worth considering, least work first: the chunk of `settings` and shorter ones, each
/// with the requested tile and with the smallest tile of every grid, each on the device and on the
/// host.
std::vector<CostedPlan> possible_plans(model::ClipModel& model, const SceneSettings& settings,
                                       const VideoExtent& video);

/// Bytes of an RGB frame in float32.
constexpr std::int64_t frame_bytes(Size size, std::int64_t scale = 1) {
  return size.width * size.height * scale * scale * 3 * 4;
}

}  // namespace oasis::infer

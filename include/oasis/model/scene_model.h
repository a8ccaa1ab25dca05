#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "oasis/model/clip_model.h"
#include "oasis/model/tile_plan.h"

namespace oasis::model {

struct TileSettings {
  Size tile;                       ///< in source pixels; 0 in both: chosen automatically
  std::int64_t overlap = 16;       ///< between tiles, in source pixels
  std::int64_t memory_budget = 0;  ///< bytes for the automatic choice; 0: no limit
};

/// What a model has done since it was made.
struct ModelWork {
  std::int64_t clips = 0;  ///< that were given to the network
  std::int64_t tiles = 0;  ///< per frame, of the last clip
  StageTimes times;
};

/// Where a scene stands in its video.
struct Scene {
  std::int64_t first = 0;  ///< number of its first frame, counted from 0
  std::int64_t done = 0;   ///< leading frames of the scene whose results nobody needs
};

/// An upscaler of videos as `upscale_frames` sees it: frames of one scene go in one by one, and
/// come out, in order and none missing, as soon as the model is done with them.
class SceneModel {
 public:
  virtual ~SceneModel() = default;

  /// Where frames go in and come out.
  virtual c10::Device device() const { return c10::kCPU; }

  /// The scale factor, as `ClipRules::scale`.
  virtual std::int64_t scale() const { return kScale; }

  /// The colour correction that was requested (`SceneSettings::color_fix`) and that the model
  /// leaves to its caller: "wavelet", "adain", or empty for none. `upscale_frames` applies it.
  virtual std::string color_fix() const { return {}; }

  /// A new scene begins: nothing of the one before is used.
  virtual void begin(const Scene& scene) = 0;

  /// The scene's next frame `[3, h, w]`, float32, black 0 and white 1, not written to -> the frames
  /// that are finished now, without the scene's first `done`: each `[3, s h, s w]` with
  /// s = `scale()`, float32, not clamped, not to be written to. On a GPU they may still be in the
  /// making on return. A frame that repeats the one before may be the same tensor.
  virtual std::vector<at::Tensor> push(const at::Tensor& frame) = 0;

  /// The scene is over -> the rest of its frames.
  virtual std::vector<at::Tensor> end() = 0;

  /// No more scenes come -> frames that are still owed. On several devices a model goes on with the
  /// next scene before those of the last one are finished: `push`, `end` and this then return them.
  virtual std::vector<at::Tensor> finish() { return {}; }

  virtual ModelWork work() const = 0;

  /// Takes a finished frame, of the kind that `push` returns.
  using Receiver = std::function<void(const at::Tensor&)>;

  /// From now on the model may pass finished frames to `receiver` one by one, before those that the
  /// same call returns, so that a chunk's frames need not be in VRAM together. If `receiver` runs
  /// out of memory, it may be given that frame again. Empty: all frames are returned.
  virtual void deliver_to(const Receiver& /*receiver*/) {}
};

struct SceneSettings {
  std::int64_t chunk = 33;   ///< frames that the model sees at once; `frame_step * n + 1`
  std::int64_t overlap = 8;  ///< frames that neighbouring chunks share; at most half a chunk
  TileSettings tiles;
  bool stabilise = true;          ///< hold still what a model invents that sees single frames
  std::filesystem::path parts;    ///< folder of a run that can be gone on from; empty: none
  std::int64_t part_frames = 64;  ///< frames of such a part
  /// As "repeat-frames" of `LoadOptions::options`, for models that have it; 1: as loaded.
  std::int64_t repeats = 1;
  /// Colour correction against the input, for any model: "none", "wavelet" or "adain"; empty: as
  /// the model recommends.
  std::string color_fix;
  /// A model that runs in chunks gives a repeated frame (the same tensor) the result before it.
  /// On the CPU, a per-frame model recomputes only the areas that have changed.
  bool reuse = true;
  /// On a processor such a model makes the next frames while the caller is busy with the last one,
  /// which `SceneModel::push` then returns up to two calls later, as on several devices.
  bool ahead = false;
  /// Part of the names of the files that the model keeps in `parts`, where two share the folder.
  std::string state_tag = {};
};

}  // namespace oasis::model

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

/// Statistics of a model's work since its construction.
struct ModelWork {
  std::int64_t clips = 0;  ///< number of clips passed to the network
  std::int64_t tiles = 0;  ///< tiles per frame in the most recent clip
  StageTimes times;
};

/// The position of a scene in its video.
struct Scene {
  std::int64_t first = 0;  ///< number of its first frame, counted from 0
  std::int64_t done = 0;   ///< number of leading frames of the scene whose results are not needed
};

/// The interface through which `upscale_frames` runs a video upscaler. The frames of a scene are
/// pushed one by one, and all are returned, in order, as soon as the model has finished them.
class SceneModel {
 public:
  virtual ~SceneModel() = default;

  /// The device of input and output frames.
  virtual c10::Device device() const { return c10::kCPU; }

  /// The scale factor, as `ClipRules::scale`.
  virtual std::int64_t scale() const { return kScale; }

  /// The colour correction that was requested (`SceneSettings::color_fix`) and that the model
  /// leaves to its caller: "wavelet", "adain", or empty for none. `upscale_frames` applies it.
  virtual std::string color_fix() const { return {}; }

  /// Starts a new scene. No state of the previous scene is used.
  virtual void begin(const Scene& scene) = 0;

  /// Takes the scene's next frame (`[3, h, w]`, float32, black 0 and white 1) and does not modify
  /// it. Returns the frames that are now finished, except the scene's first `done` frames. Each is
  /// `[3, s h, s w]` with s = `scale()`, float32 and not clamped, and must not be modified. On a
  /// GPU their computation may still be pending on return. A frame that repeats the previous one
  /// may be the same tensor.
  virtual std::vector<at::Tensor> push(const at::Tensor& frame) = 0;

  /// Ends the scene and returns its remaining frames.
  virtual std::vector<at::Tensor> end() = 0;

  /// Ends the video and returns all outstanding frames. With several devices, a model starts the
  /// next scene before the previous one is finished; later calls of `push`, `end` and `finish` then
  /// return the late frames.
  virtual std::vector<at::Tensor> finish() { return {}; }

  virtual ModelWork work() const = 0;

  /// A callback that receives one finished frame, in the format that `push` returns.
  using Receiver = std::function<void(const at::Tensor&)>;

  /// Lets the model pass finished frames to `receiver` one by one, so that a chunk's frames need
  /// not be in VRAM together. They precede any frames that the same call returns. If `receiver`
  /// runs out of memory, it may be given that frame again. With an empty `receiver`, all frames are
  /// returned.
  virtual void deliver_to(const Receiver& /*receiver*/) {}
};

struct SceneSettings {
  std::int64_t chunk = 33;   ///< frames that the model sees at once; `frame_step * n + 1`
  std::int64_t overlap = 8;  ///< frames that neighbouring chunks share; at most half a chunk
  TileSettings tiles;
  bool stabilise = true;          ///< reduce the flicker of per-frame models
  std::filesystem::path parts;    ///< folder for the state of a resumable run; empty: not resumable
  std::int64_t part_frames = 64;  ///< frames per part of a resumable run
  /// The option "repeat-frames" of `LoadOptions::options`, for models that support it. 1 keeps the
  /// value that the model was loaded with.
  std::int64_t repeats = 1;
  /// Colour correction against the input, for any model: "none", "wavelet" or "adain"; empty: as
  /// the model recommends.
  std::string color_fix;
  /// Reuse earlier results. A model that runs in chunks repeats its previous output for a repeated
  /// frame (the same tensor). On the CPU, a per-frame model recomputes only the changed areas.
  bool reuse = true;
  /// On the CPU, a per-frame model upscales the next frames while the caller handles the previous
  /// one. `SceneModel::push` then returns a frame up to two calls later, as with several devices.
  bool ahead = false;
  /// Goes into the names of the model's state files in `parts`, so that two models can share the
  /// folder.
  std::string state_tag = {};
};

}  // namespace oasis::model

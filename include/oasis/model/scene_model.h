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
  Size tile;                       ///< in LQ pixels; 0x0 chooses the size automatically
  std::int64_t overlap = 16;       ///< between tiles, in LQ pixels
  std::int64_t memory_budget = 0;  ///< bytes that an automatic tile size must fit; 0: no limit
};

/// Counts and timings of what a model has processed since its construction.
struct ModelWork {
  std::int64_t clips = 0;  ///< number of clips passed to the network
  std::int64_t tiles = 0;  ///< tiles per frame in the most recent clip
  StageTimes times;
};

/// The position of a scene in its video.
struct Scene {
  std::int64_t first = 0;  ///< number of its first frame, counted from 0
  /// The number of leading frames whose output is not needed, for example because a resumed run has
  /// already written them.
  std::int64_t done = 0;
};

/// The interface through which `upscale_frames` runs a video upscaler. The caller pushes the frames
/// of a scene one by one. The model returns every upscaled frame, in order, as soon as that frame
/// is finished.
class SceneModel {
 public:
  virtual ~SceneModel() = default;

  /// The device of input and output frames.
  virtual c10::Device device() const { return c10::kCPU; }

  /// The ratio of the output's width and height to the input's.
  virtual std::int64_t scale() const { return kScale; }

  /// The colour correction that the caller (`upscale_frames`) must still apply to the output:
  /// "wavelet", "adain", or empty for none. A model that does not apply `SceneSettings::color_fix`
  /// itself returns that setting.
  virtual std::string color_fix() const { return {}; }

  /// Starts a new scene. No state of the previous scene is used.
  virtual void begin(const Scene& scene) = 0;

  /// Takes the scene's next frame (`[3, h, w]`, float32, black 0 and white 1) and does not modify
  /// it. A frame that repeats the previous one may be the same tensor.
  ///
  /// Returns the upscaled frames that are now finished, leaving out the scene's first `Scene::done`
  /// frames. Each is `[3, s h, s w]` with s = `scale()`, float32 and not clamped, and must not be
  /// modified. On a GPU, their computation may still be pending on return.
  virtual std::vector<at::Tensor> push(const at::Tensor& frame) = 0;

  /// Ends the scene and returns its remaining frames.
  virtual std::vector<at::Tensor> end() = 0;

  /// Ends the video and returns all outstanding frames. With several devices, scenes overlap, so a
  /// scene's last frames may come after its `end`: from a later `push`, `end` or `finish`.
  virtual std::vector<at::Tensor> finish() { return {}; }

  virtual ModelWork work() const = 0;

  /// A callback that receives one finished frame, in the format that `push` returns.
  using Receiver = std::function<void(const at::Tensor&)>;

  /// Lets the model pass finished frames to `receiver` one by one, which needs less VRAM than
  /// returning them together from `push`, `end` or `finish`. Frames that such a call still returns
  /// come after those it passed. If `receiver` runs out of memory, it may get the same frame again.
  /// An empty `receiver` turns this off.
  virtual void deliver_to(const Receiver& /*receiver*/) {}
};

struct SceneSettings {
  /// Frames processed at once. Must be 1 plus a multiple of the model's `ClipRules::frame_step`.
  std::int64_t chunk = 33;
  std::int64_t overlap = 8;  ///< frames that neighbouring chunks share; at most half a chunk
  TileSettings tiles;
  bool stabilise = true;          ///< reduce the flicker of per-frame models
  std::filesystem::path parts;    ///< folder for the state of a resumable run; empty: not resumable
  std::int64_t part_frames = 64;  ///< frames in each separately saved segment of a resumable run
  /// How many times each frame is fed to a model that supports `--repeat-frames`. The default, 1,
  /// keeps the count that the model was loaded with (`LoadOptions::options`).
  std::int64_t repeats = 1;
  /// Colour correction against the input, for any model: "none", "wavelet" or "adain"; empty: as
  /// the model recommends.
  std::string color_fix;
  /// Whether to skip work on unchanged content. A multi-frame model repeats its previous output
  /// frame if the same tensor is pushed twice in a row. On the CPU, a per-frame model recomputes
  /// only the areas that changed.
  bool reuse = true;
  /// If true, a per-frame model on the CPU upscales the next frames in the background while the
  /// caller handles the previous one. `SceneModel::push` then returns a frame's result up to two
  /// calls later.
  bool ahead = false;
  /// Added to the names of the model's resume files, so that two models can keep them in one
  /// folder.
  std::string state_tag = {};
};

}  // namespace oasis::model

#pragma once

#include <ATen/core/Tensor.h>
#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace oasis::model {

/// The scale factor of OASIS, and of every model that states no other (`ClipRules::scale`).
inline constexpr std::int64_t kScale = 4;

struct LoadOptions {
  c10::Device device = c10::Device(c10::kCPU);
  /// Of weights and matrix products. On a CPU without AMX, bf16 applies only to the DiT.
  c10::ScalarType precision = c10::kFloat;
  /// Those that only models of one kind have, by name: {"repeat-frames", "2"} (`oasis-infer
  /// --help`).
  std::map<std::string, std::string> options = {};
  /// More devices, each of which gets a copy of the model: see `ClipModel::copies`.
  std::vector<c10::Device> others = {};
  /// On a GPU in 16 bits, the Wan decoder convolves directly instead of by Winograd along time.
  bool direct_convolution = false;
  /// Loads a model even if its adapter's code has changed since it was saved, which is otherwise an
  /// error (`--allow-edited-adapter`).
  bool allow_edited_adapter = false;
};

/// What the driver must respect when it cuts a video into clips for a model.
struct ClipRules {
  std::int64_t frame_step = 1;    ///< clips have `frame_step * n + 1` frames; 1: any number
  std::int64_t size_step = 1;     ///< LQ width and height must be multiples of this
  std::int64_t min_size = 1;      ///< smallest LQ width and height
  std::int64_t tile_overlap = 0;  ///< LQ pixels that tiles must share at least to show no seams
  /// LQ pixels of a tile that is not asked for: more would take much longer. 0: any number.
  std::int64_t most_pixels = 0;
  bool frames_alone = false;     ///< sees each frame by itself: clips need no overlap
  bool per_pixel_local = false;  ///< and of it no context: needs no tiles either
  bool corrects_colors = false;  ///< gives its results the source's colours by itself
  std::int64_t scale = kScale;   ///< output pixels per input pixel along a side: 1, 2, 3, 4 or 8
  bool reflects = false;  ///< frames are padded to `size_step` by reflection, not by repetition
  std::int64_t most_frames = 0;  ///< of a chunk whose length is not requested; 0: any number
  /// Frames that such chunks share. If it is negative, they share a quarter of `most_frames`.
  std::int64_t chunk_overlap = -1;
};

/// Seconds that a model spent in each stage since it was loaded.
struct StageTimes {
  double project = 0;
  double dit = 0;
  double decode = 0;
};

class SceneModel;
struct SceneSettings;

/// An upscaler of clips; at scale 1, a restorer.
class ClipModel {
 public:
  virtual ~ClipModel() = default;

  /// lq `[B, 3, F, h, w]`, RGB in [-1, 1], float32 on any device -> `[B, 3, F, s h, s w]` with
  /// s = `scale()`, float32 on the model's device, not clamped. Throws `oasis::Error` if `rules()`
  /// are broken.
  virtual at::Tensor upscale(const at::Tensor& lq) = 0;

  /// Where `upscale` works; frames are best given there.
  virtual c10::Device device() const = 0;

  virtual ClipRules rules() const = 0;

  /// The scale factor. A model states it in its `rules()`.
  std::int64_t scale() const { return rules().scale; }

  /// Upper estimate of the bytes that `upscale` holds at its fullest for one clip of `frames`
  /// frames of `width` x `height`, its result included, without weights and without the clip
  /// itself.
  virtual std::int64_t peak_bytes(std::int64_t frames, std::int64_t height,
                                  std::int64_t width) const = 0;

  /// Elements of the largest tensor of such a clip; 0: not stated. Plans for a GPU keep it below
  /// 2^31, beyond which cuDNN and many CUDA kernels cannot index.
  virtual std::int64_t largest_tensor(std::int64_t /*frames*/, std::int64_t /*height*/,
                                      std::int64_t /*width*/) const {
    return 0;
  }

  /// Works on scenes in a way of its own, as models do that remember the frames before; null: it is
  /// given clips by its `rules()`. The result needs this model as long as it lives.
  virtual std::unique_ptr<SceneModel> scenes(const SceneSettings& settings);

  /// This model on each of its devices, the first one's first: they may work at the same time.
  virtual std::vector<ClipModel*> copies() { return {this}; }

  /// All zero for a model without such stages.
  virtual StageTimes times() const { return {}; }

  /// For people: "bicubic" or the model folder's name with its state of training.
  virtual std::string description() const = 0;
};

/// Opens any model folder, or a `.pth` or `.safetensors` file of an ESRGAN, Compact or SPAN
/// network. `oasis::Error` names what does not fit.
std::unique_ptr<ClipModel> load_clip_model(const std::filesystem::path& folder,
                                           const LoadOptions& options);

}  // namespace oasis::model

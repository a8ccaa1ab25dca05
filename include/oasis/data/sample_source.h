#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace oasis::data {

/// A pair of clips to train on, on the CPU.
struct TrainingSample {
  std::uint64_t uid = 0;    ///< global number of the sample in the run
  at::Tensor hq;            ///< [3, T, H, W], float32 in [-1, 1]
  at::Tensor lq;            ///< [3, T, H/4, W/4] for an x4 model, float32 in [-1, 1]
  std::string origin;       ///< file, first frame and crop position, for logs and contact sheets
  std::string degradation;  ///< the randomly drawn degradations, one operator per line
  /// The degradation has a direction, so the sample must not be flipped or transposed any more.
  bool has_direction = false;
};

/// How samples are cropped from videos and photos (docs/degradations.md).
struct CropOptions {
  std::int64_t frames = 17;   ///< frames per sample
  std::int64_t width = 640;   ///< HQ pixels, a multiple of 4 (16 for Wan-size models)
  std::int64_t height = 320;  ///< HQ pixels
  /// Degradations are applied to a region `margin` times as wide and high as the sample. The sample
  /// is then cropped from that region, so that it shows no border effects.
  double margin = 1.5;
  /// Frames that are degraded with the sample and then dropped, so that samples do not always start
  /// on the keyframe of the simulated video compression.
  std::int64_t extra_frames = 10;
  bool flip = true;   ///< mirror half of the samples horizontally
  bool turn = false;  ///< mirror half of the samples vertically; if square, transpose half
  double shrink = 0;  ///< fraction of video samples taken at half resolution, for finer texture
  /// Frame strides, each from 1 to 10000: with stride k, a sample takes every k-th frame of one
  /// scene. Each sample draws a stride for which its clip has a long enough scene. If no listed
  /// stride fits, the stride is 1.
  std::vector<std::int64_t> intervals = {};
  bool reverse = false;  ///< play half of the video samples backwards, before they are degraded
};

/// A source of training samples. `sample(uid)` is a pure function of the source and `uid`: any
/// thread, rank or resumed run gets the same pair.
class SampleSource {
 public:
  virtual ~SampleSource() = default;

  /// Returns sample number `uid`; numbers may exceed `epoch_size()`. Called from several threads at
  /// once. Samples of one micro-batch must have the same shape. The built-in sources skip an
  /// unreadable clip with a warning, and throw `oasis::Error` if no clip is readable.
  virtual TrainingSample sample(std::uint64_t uid) const = 0;

  /// The number of samples after which every clip has been used once.
  virtual std::size_t epoch_size() const = 0;

  // Internal: for the configuration key `data.repeats`; may change.

  /// Whether `samples_of_block` can save work by cropping several different samples from one
  /// degraded region of a clip.
  virtual bool can_repeat() const { return false; }
  /// Returns one sample per entry of `uids`. An override saves work by degrading one region of a
  /// clip (that of sample number `block`) and cropping them all from it. The default just calls
  /// `sample`.
  virtual std::vector<TrainingSample> samples_of_block(
      std::uint64_t /*block*/, const std::vector<std::uint64_t>& uids) const {
    std::vector<TrainingSample> samples(uids.size());
    for (std::size_t i = 0; i < uids.size(); ++i) samples[i] = sample(uids[i]);
    return samples;
  }

  // Internal: for a Python dataset, whose items are read apart from their degradation; may change.

  /// How many threads may call `read` at once (`data.workers`). With 0, only the training thread
  /// may call it. Empty if the source does not read items.
  virtual std::optional<std::int64_t> workers() const { return std::nullopt; }
  /// Reads the item of sample `uid`, and returns a function that does the remaining work on any
  /// thread. `step` is the training step that will use the sample, if there is one.
  virtual std::function<TrainingSample()> read(std::uint64_t uid,
                                               std::optional<std::int64_t> /*step*/) const {
    return [this, uid] { return sample(uid); };
  }
};

}  // namespace oasis::data

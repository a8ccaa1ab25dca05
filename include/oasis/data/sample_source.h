#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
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
};

/// How samples are cropped from videos and photos (docs/degradations.md).
struct CropOptions {
  std::int64_t frames = 17;   ///< frames per sample
  std::int64_t width = 640;   ///< HQ pixels, a multiple of 4 (16 for Wan-size models)
  std::int64_t height = 320;  ///< HQ pixels
  /// A block this many times as wide and high as the crop is degraded and then cropped, which hides
  /// border effects.
  double margin = 1.5;
  /// Frames that are degraded in addition to the sample's, to hide a video codec's first keyframe.
  std::int64_t extra_frames = 10;
  bool flip = true;   ///< mirror half of the samples horizontally
  bool turn = false;  ///< mirror half of the samples vertically; if square, transpose half
  double shrink = 0;  ///< fraction of video samples taken at half resolution, for finer texture
  /// A sample takes every k-th frame of one scene, with k drawn from the values that fit a scene of
  /// its clip. If none fits, or the list is empty, k is 1. Values are from 1 to 10000.
  std::vector<std::int64_t> intervals = {};
  bool reverse = false;  ///< play half of the video samples backwards, before they are degraded
};

/// A source of training samples. `sample(uid)` is a pure function of the source and `uid`: any
/// thread, rank or resumed run gets the same pair.
class SampleSource {
 public:
  virtual ~SampleSource() = default;

  /// Returns sample `uid`, which may exceed `epoch_size()`. Called from several threads at once.
  /// Samples of one micro-batch must have the same shape. The built-in sources skip an unreadable
  /// clip with a warning, and throw `oasis::Error` if no clip is readable.
  virtual TrainingSample sample(std::uint64_t uid) const = 0;

  /// The number of samples after which every clip has been used once.
  virtual std::size_t epoch_size() const = 0;

  // Internal: for `data.repeats`; may change.

  /// Whether several samples can share the work of one block, and still differ.
  virtual bool can_repeat() const { return false; }
  /// Cuts a sample for each of `uids` from the degraded block that `sample(block)` is cut from.
  virtual std::vector<TrainingSample> samples_of_block(
      std::uint64_t /*block*/, const std::vector<std::uint64_t>& uids) const {
    std::vector<TrainingSample> samples(uids.size());
    for (std::size_t i = 0; i < uids.size(); ++i) samples[i] = sample(uids[i]);
    return samples;
  }
};

}  // namespace oasis::data

#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <string>

namespace oasis::data {

/// A pair of clips to train on, on the CPU.
struct TrainingSample {
  std::uint64_t uid = 0;    ///< global number of the sample in the run
  at::Tensor hq;            ///< [3, T, H, W], float32 in [-1, 1]
  at::Tensor lq;            ///< [3, T, H/4, W/4] for an x4 model, float32 in [-1, 1]
  std::string origin;       ///< file, first frame and place, for logs and contact sheets
  std::string degradation;  ///< what was drawn, one operator a line
};

/// How samples are cut out of videos and photos (docs/degradations.md).
struct CropOptions {
  std::int64_t frames = 17;   ///< of a sample
  std::int64_t width = 640;   ///< HQ pixels, a multiple of 4 (16 for Wan-size models)
  std::int64_t height = 320;  ///< HQ pixels
  double margin = 1.5;  ///< the degraded block's sides over the crop's: hides effects of its border
  std::int64_t extra_frames = 10;  ///< degraded beyond the sample's: hides how video codecs begin
  bool flip = true;                ///< half of the samples mirrored left to right
  bool turn = false;               ///< half mirrored top to bottom; if square, half transposed
  double shrink = 0;  ///< share of the videos' samples seen at half the size: finer texture
};

/// Where samples come from. `sample(uid)` is a pure function of the source and the number: any
/// thread, rank or resumed run gets the same pair.
class SampleSource {
 public:
  virtual ~SampleSource() = default;

  /// Called from several threads at once, with numbers that grow beyond `epoch_size()`. Samples of
  /// one micro-batch must have the same shape. The built-in sources skip a clip that cannot be
  /// read, with a warning, and throw `oasis::Error` if none can be read.
  virtual TrainingSample sample(std::uint64_t uid) const = 0;

  /// Samples until every clip has been taken once.
  virtual std::size_t epoch_size() const = 0;
};

}  // namespace oasis::data

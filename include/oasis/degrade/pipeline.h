#pragma once

#include <ATen/core/Tensor.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "oasis/degrade/sample_key.h"

namespace cv {
class Mat;
}

namespace oasis::degrade {

struct DegradationOptions;
struct DegradedClip;
struct Plan;

/// A clip and its degraded partner: float32 in [-1, 1], on the CPU.
struct ClipPair {
  at::Tensor hq;  ///< `[3, T, H, W]`: the input, sharpened if the pipeline has `usm`
  at::Tensor lq;  ///< `[3, T, H/4, W/4]`, in 8-bit steps; 4 is the default of the key `scale`
};

/// Makes low-quality clips from high-quality ones: blur, resize, noise, JPEG and video compression
/// in two rounds and a final group (docs/degradations.md). The result depends only on the options,
/// the sample's key and the input.
///
/// Any number of threads may use a pipeline at once. A clip is processed by the calling thread
/// only: the first pipeline switches OpenCV's own threads off for the whole process
/// (`cv::setNumThreads(1)`). To use more cores, degrade more clips at a time.
class Pipeline {
 public:
  /// The degradations of training stage 1 or 2. Throws `oasis::Error` (usage) for another stage, or
  /// if FFmpeg lacks an encoder that may be drawn.
  static Pipeline for_stage(int stage);
  /// The block `degradation` of a YAML file. Also throws, with file and line, for an invalid one.
  static Pipeline from_file(const std::filesystem::path& file);

  /// Degrades hq `[3, T, H, W]`, floating point in [-1, 1], with H and W multiples of the scale.
  /// Not differentiable. Throws `oasis::Error` for other shapes.
  ClipPair apply(const at::Tensor& hq, const SampleKey& sample) const;

  // Internal: for the library itself; may change.

  /// Throws `Error` (usage) if nothing brings the clip to its target size or an encoder is missing.
  explicit Pipeline(DegradationOptions options);
  const DegradationOptions& options() const { return *options_; }
  /// Draws what will be done to a clip of so many frames.
  Plan plan(const SampleKey& sample, int frames) const;
  /// Degrades a clip as planned. `hq`: frames of one size, multiples of the scale, CV_8UC3 or
  /// CV_32FC3 on the scale 0..255, as many as the plan has. `seconds`, if given, becomes what each
  /// operator took, in the order of `plan.operators`. Throws `Error`.
  DegradedClip run(const std::vector<cv::Mat>& hq, const Plan& plan,
                   std::vector<double>* seconds = nullptr) const;
  /// Draws and degrades.
  DegradedClip run(const std::vector<cv::Mat>& hq, const SampleKey& sample) const;

 private:
  std::shared_ptr<const DegradationOptions> options_;
};

}  // namespace oasis::degrade

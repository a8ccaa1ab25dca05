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

/// An HQ clip and its degraded version: float32 in [-1, 1], on the CPU.
struct ClipPair {
  /// `[3, T, H, W]`: the original clip, sharpened if the pipeline sets `usm.enabled`.
  at::Tensor hq;
  at::Tensor lq;  ///< `[3, T, H/scale, W/scale]`, quantised to 8 bits; `scale` defaults to 4
};

/// Degrades HQ clips to LQ clips by repeated blur, resizing, noise, JPEG and video compression
/// (docs/degradations.md). The result depends only on the options, the `SampleKey` and the input.
///
/// Any number of threads may use a pipeline at once. Each clip runs on the calling thread only,
/// because creating a pipeline disables OpenCV's threading for the whole process
/// (`cv::setNumThreads(1)`). To use more cores, degrade more clips at a time.
class Pipeline {
 public:
  /// Returns the built-in pipeline of training stage 1 or 2. Throws `oasis::Error` (usage) for any
  /// other stage, or if FFmpeg lacks an encoder that the pipeline may choose.
  static Pipeline for_stage(int stage);
  /// Reads a pipeline from the `degradation` section of a YAML file. Throws `oasis::Error` (usage)
  /// with the file and line if the section is invalid, and also if FFmpeg lacks an encoder that the
  /// pipeline may choose.
  static Pipeline from_file(const std::filesystem::path& file);

  /// Degrades hq `[3, T, H, W]`, floating point in [-1, 1], with H and W multiples of the
  /// downscaling factor. Not differentiable. Throws `oasis::Error` for other shapes.
  ClipPair apply(const at::Tensor& hq, const SampleKey& sample) const;

  // Internal: for the library itself; may change.

  /// Builds a pipeline. Throws `Error` (usage) if no operator resizes to the LQ size, or FFmpeg
  /// lacks a needed encoder.
  explicit Pipeline(DegradationOptions options);
  const DegradationOptions& options() const { return *options_; }
  /// Randomly draws the operators and their parameters for a clip of `frames` frames.
  Plan plan(const SampleKey& sample, int frames) const;
  /// Degrades a clip according to `plan`. `hq` holds as many frames as the plan, CV_8UC3 or
  /// CV_32FC3 in 0..255, all of one size whose sides are multiples of the scale. `seconds`, if
  /// given, receives the run time of each operator, in the order of `plan.operators`. Throws
  /// `Error`.
  DegradedClip run(const std::vector<cv::Mat>& hq, const Plan& plan,
                   std::vector<double>* seconds = nullptr) const;
  /// Draws a plan for `sample` and degrades the clip with it.
  DegradedClip run(const std::vector<cv::Mat>& hq, const SampleKey& sample) const;

 private:
  std::shared_ptr<const DegradationOptions> options_;
};

}  // namespace oasis::degrade

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <filesystem>
#include <limits>
#include <vector>

#include "eval/frame_stream.h"
#include "eval/metric.h"
#include "oasis/eval/evaluator.h"

namespace oasis::eval {

/// Gathers the pictures of a clip's report while its frames pass by: the frame of the lowest PSNR,
/// the one in the middle, and a slice through time, one row of pixels from each frame (of long
/// clips from every second, third, ... one).
class PictureCollector {
 public:
  /// `frames`: how many there will be.
  explicit PictureCollector(std::int64_t frames) : frames_(frames) {}

  /// Every frame, in order, with the PSNR that it has; infinite: none is known.
  void add(const FramePair& pair, double psnr);
  /// Encodes what was gathered; `input`: the low-quality clip, may be empty.
  void finish(ClipResult& result, const std::filesystem::path& input,
              const StreamOptions& options) const;

 private:
  std::int64_t frames_;
  FramePair middle_;
  FramePair worst_;
  double worst_psnr_ = std::numeric_limits<double>::infinity();
  at::Tensor output_rows_;
  at::Tensor reference_rows_;
};

/// The indices of the clips that `EvaluationOptions::max_clips_with_pictures` describes.
std::vector<std::size_t> clips_to_picture(const EvaluationResult& result,
                                          const EvaluationOptions& options);

}  // namespace oasis::eval

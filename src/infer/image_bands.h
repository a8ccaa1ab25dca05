#pragma once

#include <ATen/core/Tensor.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "infer/output_frame.h"
#include "oasis/infer/scene_model.h"
#include "oasis/infer/upscaler.h"

namespace oasis::infer {

/// Upscales an image in overlapping horizontal bands, from top to bottom, and blends the overlaps.
/// Working memory does not grow with the image's height, unless the output size differs from the
/// model's: then the whole result is held for resizing.
class ImageBands {
 public:
  /// `image` is `[3, h, w]` in [0, 1]. `rules` are those of the network in `model`, which must
  /// outlive this object.
  ImageBands(SceneModel& model, const model::ClipRules& rules, at::Tensor image,
             const UpscaleSettings& settings);

  /// Returns the next rows `[3, n, settings.output.width]` of the result, in [0, 1] and on the
  /// host; undefined at the end. Images with the same size and settings are split into the same
  /// bands.
  at::Tensor next();

 private:
  at::Tensor enlarge(const model::Span& rows);
  at::Tensor next_upscaled();
  at::Tensor next_resized();

  SceneModel& model_;
  at::Tensor image_;
  std::int64_t scale_;
  Size output_;
  OutputChain chain_;
  std::vector<model::Span> bands_;            ///< the source rows of each band
  std::vector<std::vector<double>> weights_;  ///< blend weights of each band's output rows
  std::size_t band_ = 0;
  at::Tensor shared_;   ///< weighted output rows that overlap the next band
  at::Tensor resized_;  ///< the whole result, if it must be resized from the model's output size
  std::int64_t row_ = 0;
};

}  // namespace oasis::infer

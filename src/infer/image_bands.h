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
  /// image `[3, h, w]`, in [0, 1]. `rules` are those of the network in `model`, which must live
  /// as long as this.
  ImageBands(SceneModel& model, const model::ClipRules& rules, at::Tensor image,
             const UpscaleSettings& settings);

  /// The next rows `[3, n, settings.output.width]` of the result, in [0, 1] and on the host;
  /// undefined at the end. Images of one size and settings are cut in the same way.
  at::Tensor next();

 private:
  at::Tensor enlarge(const Span& rows);
  at::Tensor next_enlarged();
  at::Tensor next_resized();

  SceneModel& model_;
  at::Tensor image_;
  std::int64_t scale_;
  Size output_;
  OutputChain chain_;
  std::vector<Span> bands_;                   ///< of the image
  std::vector<std::vector<double>> weights_;  ///< of each band's rows in the result
  std::size_t band_ = 0;
  at::Tensor shared_;   ///< rows that the next band adds to
  at::Tensor resized_;  ///< the whole result, if it has another size than the model's
  std::int64_t row_ = 0;
};

}  // namespace oasis::infer

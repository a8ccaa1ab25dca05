#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/scene_model.h"

namespace oasis::infer {

/// A rectangle of a frame.
struct Area {
  model::Span rows, cols;

  std::int64_t pixels() const { return rows.count * cols.count; }
  /// A view of this area in an image `[..., h, w]` that is `scale` times as large as the frame.
  at::Tensor of(const at::Tensor& image, std::int64_t scale = 1) const {
    return image.narrow(-2, scale * rows.first, scale * rows.count)
        .narrow(-1, scale * cols.first, scale * cols.count);
  }
  /// This area extended by `margin` pixels on each side, clipped to the frame.
  Area with_margin(std::int64_t margin, Size frame) const;
};

/// How a frame differs from the input that the previous output was computed from.
struct Changes {
  std::vector<Area> areas;  ///< to be upscaled again
  /// The brightness change outside `areas`, `[3, h, w]`; undefined if it is too small to be
  /// visible.
  at::Tensor light;
};

/// Detects which areas of a frame must be upscaled again, so that a per-frame model can reuse its
/// previous output elsewhere.
///
/// An area counts as static if its brightness changes by at most 8 of 255 code values and the
/// remaining difference is within the noise measured in the frame: 2.5 (no noise) to 24 code values
/// per pixel, and 0.5 to 1.5 for 3x3 means (root mean square over 8x8 pixels).
class ChangedAreas {
 public:
  /// Takes the next frame (`[3, h, w]`, CPU, in [0, 1]) and returns the areas that have changed
  /// since they were last returned, including their surroundings. Returns the whole frame on the
  /// first call, and when upscaling the areas padded by `margin` would take nearly as long.
  Changes push(const at::Tensor& frame, std::int64_t margin);

  /// Makes the next `push` return the whole frame.
  void reset() { made_.reset(); }

 private:
  at::Tensor made_;  ///< per area, the input that it was last upscaled from
};

}  // namespace oasis::infer

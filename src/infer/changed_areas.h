#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>
#include <vector>

#include "oasis/infer/tile_plan.h"

namespace oasis::infer {

/// A rectangle of a frame.
struct Area {
  Span rows, cols;

  std::int64_t pixels() const { return rows.count * cols.count; }
  /// Of an image `[..., h, w]` that is `scale` times as large as the frame.
  at::Tensor of(const at::Tensor& image, std::int64_t scale = 1) const {
    return image.narrow(-2, scale * rows.first, scale * rows.count)
        .narrow(-1, scale * cols.first, scale * cols.count);
  }
  /// With `margin` more pixels on each side, as far as a frame of this size goes.
  Area with_margin(std::int64_t margin, Size frame) const;
};

/// What a frame has that the last results do not show.
struct Changes {
  std::vector<Area> areas;  ///< to be made anew
  at::Tensor light;  ///< `[3, h, w]`: how much brighter all else is; undefined if nobody can see it
};

/// Finds what of a video's frames has to be made anew, for models that see each by itself.
///
/// A static area may become brighter or darker by up to 8 of 255 code values. Apart from that it
/// may differ only as the noise measured in the frame does: a pixel by 2.5 code values without
/// noise and 24 at most, means of 3x3 pixels by 0.5 to 1.5 (root mean square over 8x8).
class ChangedAreas {
 public:
  /// The next frame `[3, h, w]` on the CPU, from 0 to 1 -> what has changed since it was given back
  /// last. Areas hold what lies next to it too. There is one, the whole frame, at first, and
  /// wherever parts with `margin` around them would take nearly as long.
  Changes push(const at::Tensor& frame, std::int64_t margin);

  /// The next frame is to be made as a whole.
  void reset() { made_.reset(); }

 private:
  at::Tensor made_;  ///< of each area the frame that it was made from
};

}  // namespace oasis::infer

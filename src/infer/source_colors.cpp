#include "infer/source_colors.h"

#include <cstdint>

#include "frame_ops/color/color_fix.h"
#include "frame_ops/color/color_steps.h"

namespace oasis::infer {

at::Tensor with_source_colors(const at::Tensor& lq, const at::Tensor& result, bool clamps) {
  constexpr std::int64_t levels = 4;  // gives a blur radius of 15 source pixels
  return frame_ops::add_cells(
      frame_ops::low_frequencies(frame_ops::cell_errors(lq, result), levels), result, clamps);
}

}  // namespace oasis::infer

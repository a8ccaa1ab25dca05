#include "infer/source_colors.h"

#include <cstdint>

#include "nn/color/color_steps.h"
#include "nn/color_fix.h"

namespace oasis::infer {

at::Tensor with_source_colors(const at::Tensor& lq, const at::Tensor& result, bool clamps) {
  constexpr std::int64_t levels = 4;  // a reach of 15 pixels of the source
  return nn::add_cells(nn::low_frequencies(nn::cell_errors(lq, result), levels), result, clamps);
}

}  // namespace oasis::infer

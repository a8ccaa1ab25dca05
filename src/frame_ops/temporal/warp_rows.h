#pragma once

#include <array>

#include "frame_ops/temporal/cell_rows.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {

/// Writes row `y` of the bicubically warped `rgb` to `out`, with replicate padding. Each pixel is
/// sampled at an offset of `scale` times (`dx`, `dy`).
void warp_row(const kernels::stabiliser::Planes& rgb, int y, const Between& dx, const Between& dy,
              int scale, const std::array<float*, 3>& out);

}  // namespace oasis::frame_ops

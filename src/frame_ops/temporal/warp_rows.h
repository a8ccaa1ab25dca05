#pragma once

#include <array>

#include "frame_ops/temporal/cell_rows.h"
#include "kernels/stabiliser_math.h"

namespace oasis::frame_ops {

/// Row `y` of the three planes `rgb`, warped bicubically with the border repeated, into `out`. Each
/// pixel is taken from `scale` times (`dx`, `dy`) away.
void warp_row(const kernels::stabiliser::Planes& rgb, int y, const Between& dx, const Between& dy,
              int scale, const std::array<float*, 3>& out);

}  // namespace oasis::frame_ops

#pragma once

#include "kernels/element.h"
#include "kernels/stabiliser_math.h"

namespace oasis::kernels {

/// Writes the luma (`stabiliser::luma_code`) of two RGB frames `[3, h, w]` to `out`
/// `[2, height, width]`. If `out` is larger than the frames, their last row and column are
/// repeated.
void luma_pair(const stabiliser::Planes& first, const stabiliser::Planes& second, float* out,
               int height, int width, Stream stream);

/// Writes `next_source` and `output` of `frame` in eight launches, two of which run at the output
/// resolution. Throws `std::runtime_error` for a scale above `stabiliser::kMostKernelScale`.
void stabilise(const stabiliser::Frame& frame, Stream stream);

}  // namespace oasis::kernels

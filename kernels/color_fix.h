#pragma once

#include "kernels/color_fix_math.h"
#include "kernels/element.h"

/// The kernels of colour correction, on at most 65535 contiguous planes of floats. `cells` have the
/// input resolution. `pixels` have the output resolution and are clamped to [0, 1] when read.
namespace oasis::kernels {

/// out = cells - the mean of each cell's pixels.
void cell_errors(const float* cells, const float* pixels, const CellShape& shape, float* out,
                 Stream stream);

/// Applies a 3x3 binomial filter with dilation `reach` and replicate padding. `out` must not alias
/// `in`.
void binomial_blur(const float* in, int planes, int height, int width, int reach, float* out,
                   Stream stream);

/// out = pixels + the bilinear interpolation of cells, clamped to [0, 1] if `clamps`.
void add_cells(const float* cells, const float* pixels, const CellShape& shape, bool clamps,
               float* out, Stream stream);

}  // namespace oasis::kernels

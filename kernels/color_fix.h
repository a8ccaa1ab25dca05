#pragma once

#include "kernels/color_fix_math.h"
#include "kernels/element.h"

/// The steps of colour correction, on at most 65535 contiguous planes of floats. `pixels` are
/// clamped to [0, 1] as they are read.
namespace oasis::kernels {

/// out = cells - the mean of each cell's pixels.
void cell_errors(const float* cells, const float* pixels, const CellShape& shape, float* out,
                 Stream stream);

/// A 3x3 binomial filter with a dilation of `reach`; edges are repeated. `out` is not `in`.
void binomial_blur(const float* in, int planes, int height, int width, int reach, float* out,
                   Stream stream);

/// out = pixels + the bilinear interpolation of cells, clamped to [0, 1] if `clamps`.
void add_cells(const float* cells, const float* pixels, const CellShape& shape, bool clamps,
               float* out, Stream stream);

}  // namespace oasis::kernels

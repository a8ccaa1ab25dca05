#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// Replaces each infinity and NaN in `pixels` `[scale * rows, scale * width]` by the corresponding
/// low-resolution value in `cells` `[rows, width]`, and sets `*intact` to 0. If all pixels are
/// finite, nothing is written.
void replace_non_finite(float* pixels, const float* cells, int rows, int width, int scale,
                        float* intact, Stream stream);

}  // namespace oasis::kernels

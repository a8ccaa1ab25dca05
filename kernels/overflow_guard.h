#pragma once

#include <cstdint>

#include "kernels/element.h"

namespace oasis::kernels {

/// Replaces each infinity and NaN in `pixels` `[scale rows, scale width]` by the value of its cell
/// in `cells` `[rows, width]`, and then sets `*intact` to 0. Without any, nothing is written.
void replace_non_finite(float* pixels, const float* cells, int rows, int width, int scale,
                        float* intact, Stream stream);

}  // namespace oasis::kernels

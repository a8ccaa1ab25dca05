#pragma once

#include <vector>

#include "media/yuv_image.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// The mean R, G and B of each cell of a grid over the frame, `[3, rows, cols]`.
std::vector<float> cell_means(const Frame& frame, int cols, int rows);

/// Returns the RGB cell means of a YUV image, up to rounding, without converting it: the conversion
/// is affine, so it can follow the averaging. The grid must not be larger than the image.
std::vector<float> cell_means(const YuvImage& image, int cols, int rows);

}  // namespace oasis::media

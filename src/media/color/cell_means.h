#pragma once

#include <vector>

#include "media/yuv_image.h"
#include "oasis/media/frame.h"

namespace oasis::media {

/// The mean R, G and B of each cell of a grid over the frame, `[3, rows, cols]`.
std::vector<float> cell_means(const Frame& frame, int cols, int rows);

/// The same, up to rounding, as for the image's conversion to RGB, but without converting it: the
/// conversion is affine, so it can follow the averaging. The grid is at most as large as the image.
std::vector<float> cell_means(const YuvImage& image, int cols, int rows);

}  // namespace oasis::media

#pragma once

#include <functional>

#include "kernels/stabiliser_math.h"

/// The CPU's counterpart of kernels/stabiliser.h.
namespace oasis::frame_ops {

/// Calls `work(begin, end)` for bands that together cover rows 0 to `rows`, on any threads. No
/// result depends on where the bands meet.
using ForBands = void (*)(int rows, const std::function<void(int begin, int end)>& work);

/// `luma_code` of an RGB frame into `out` `[height, width]`, which repeats its last row and column.
void luma_codes_cpu(const kernels::stabiliser::Planes& rgb, float* out, int height, int width);

/// The `noise_sample` of two RGB frames that has 1 / `quantile` of them below it: 2 gives the
/// median. `samples` is working memory for all of them.
float noise_level_cpu(const kernels::stabiliser::Planes& a, const kernels::stabiliser::Planes& b,
                      int quantile, float* samples, ForBands for_bands);

/// Writes `next_source` and `output`, in two passes over frames of the output's size.
void stabilise_cpu(const kernels::stabiliser::Frame& frame, ForBands for_bands);

}  // namespace oasis::frame_ops

#pragma once

#include <functional>

#include "kernels/stabiliser_math.h"

/// The CPU's counterpart of kernels/stabiliser.h.
namespace oasis::frame_ops {

/// Calls `work(begin, end)` for bands that together cover rows 0 to `rows`, on any threads. No
/// result depends on where the bands meet.
using ForBands = void (*)(int rows, const std::function<void(int begin, int end)>& work);

/// Writes the `luma_code` (8-bit luma) of an RGB frame to `out` `[height, width]`, padded by
/// repeating the last row and column.
void luma_codes_cpu(const kernels::stabiliser::Planes& rgb, float* out, int height, int width);

/// Returns the 1 / `quantile` quantile of the `noise_sample` values of two RGB frames; 2 gives the
/// median. `samples` is scratch memory with room for all the values.
float noise_level_cpu(const kernels::stabiliser::Planes& a, const kernels::stabiliser::Planes& b,
                      int quantile, float* samples, ForBands for_bands);

/// Stabilises one frame: writes `frame.next_source` and `frame.output`, with two passes at the
/// output resolution.
void stabilise_cpu(const kernels::stabiliser::Frame& frame, ForBands for_bands);

}  // namespace oasis::frame_ops

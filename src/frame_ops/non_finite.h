#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::frame_ops {

/// Replaces each infinity and NaN in `pixels` `[..., s h, s w]` by the pixel of `source`
/// `[..., h, w]` that it came from, and sets the one value of `intact` to 0 if there was any. All
/// are float32 on one device, and `pixels` is contiguous. Does not wait for the device.
void replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                        const at::Tensor& intact);

}  // namespace oasis::frame_ops

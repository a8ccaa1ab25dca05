#pragma once

#include <ATen/core/Tensor.h>

namespace oasis::frame_ops {

/// Replaces each infinity and NaN in `pixels` `[..., s h, s w]` by the corresponding pixel of
/// `source` `[..., h, w]`, and sets the one-element flag `intact` to 0 if any was found. All
/// tensors are float32 on one device, and `pixels` is contiguous. Does not synchronise with the
/// device.
void replace_non_finite(const at::Tensor& pixels, const at::Tensor& source,
                        const at::Tensor& intact);

}  // namespace oasis::frame_ops

#pragma once

#include <c10/core/Device.h>
#include <c10/core/ScalarType.h>

#include <string>

namespace oasis {

/// Parses "fp32", "bf16" or "fp16". An empty name gives bf16 on GPUs and CPUs that support it, and
/// otherwise fp32. Throws `oasis::Error` (usage).
c10::ScalarType precision_from(const std::string& name, c10::Device device);

/// Returns the dtype of the convolutional networks (decoders, encoders, per-frame networks, LPIPS)
/// in a model or run of this `precision`. That is float32 instead of bf16 on a CPU without AMX,
/// where Winograd's algorithm saves more than bf16 would, but amplifies bf16's rounding errors.
c10::ScalarType convolution_precision(c10::ScalarType precision, c10::Device device);

/// Turns TF32 off for the whole process if `name` is "fp32". An entry point calls this with the
/// precision that its job computes in.
void set_tf32_for(const std::string& name);

}  // namespace oasis

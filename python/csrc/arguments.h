#pragma once

#include <ATen/core/Tensor.h>
#include <c10/util/Exception.h>

#include "oasis/core/error.h"

// Checks of what Python passes. They raise ValueError or TypeError, and name the argument.
namespace oasis::python {

/// The CPU, or a GPU. Warns once if the package has no kernels for it.
void check_device(const char* name, c10::Device device);

/// `[frames, 3, H, W]`, not empty, uint8 or floating point, on such a device.
void check_clip(const char* name, const at::Tensor& clip);

/// Frames that passed `check_clip`, as float32 in [0, 1] on the CPU.
at::Tensor unit_range_on_cpu(const at::Tensor& frames);

/// The inverse: float32 `frames` with the dtype and device of `like`.
at::Tensor converted_like(const at::Tensor& frames, const at::Tensor& like);

/// Returns `read()`, which interprets the argument `name`. Its usage errors become ValueError.
template <class Read>
auto read_argument(const char* name, const Read& read) {
  try {
    return read();
  } catch (const Error& error) {
    TORCH_CHECK_VALUE(error.code() != ExitCode::usage, name, ": ", error.what());
    throw;
  }
}

}  // namespace oasis::python

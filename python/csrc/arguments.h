#pragma once

#include <ATen/core/Tensor.h>
#include <c10/util/Exception.h>

#include "oasis/core/error.h"
#include "wording.h"

// Checks of the arguments that Python passes. They raise ValueError or TypeError with the
// argument's name.
namespace oasis::python {

/// Requires the CPU or a CUDA GPU. For a GPU, warns once if the package was built without its CUDA
/// kernels.
void check_device(const char* name, c10::Device device);

/// Requires a non-empty `[frames, 3, H, W]` tensor, uint8 or floating point, on the CPU or a GPU.
/// Floats may overshoot [0, 1] as a model's output does, but are refused if a tenth of them lie
/// outside [-0.25, 1.25].
void check_clip(const char* name, const at::Tensor& clip);

/// Whether a clip that passed `check_clip` contains NaN.
bool has_nan(const at::Tensor& clip);

/// Converts frames that passed `check_clip` to float32 in [0, 1] on the CPU.
at::Tensor unit_range_on_cpu(const at::Tensor& frames);

/// Inverts `unit_range_on_cpu`: converts float32 `frames` to the range, dtype and device of `like`.
at::Tensor converted_like(const at::Tensor& frames, const at::Tensor& like);

/// Returns `read()`, which interprets the argument `name`. Its usage errors become ValueError.
template <class Read>
auto read_argument(const char* name, const Read& read) {
  try {
    return with_python_terms(read);
  } catch (const Error& error) {
    TORCH_CHECK_VALUE(error.code() != ExitCode::usage, name, ": ", error.what());
    throw;
  }
}

}  // namespace oasis::python

#pragma once

#include <ATen/core/Tensor.h>

#include <string>

namespace oasis::nn::self_check {

/// The element of a result that is furthest from the reference.
struct Deviation {
  double ratio = 0;  ///< its error divided by its tolerance; infinite for NaN or a wrong shape
  std::string description;

  bool acceptable() const { return ratio <= 1; }
};

/// Compares a kernel's result with the exact one, both on the CPU. An element may be off by a
/// fraction of (its own magnitude + the RMS of `expected`): 1e-4 if `found` is float32, and eight
/// times the unit roundoff if it is float16 (0.4%) or bfloat16 (3.1%). Infinities must match
/// exactly.
Deviation compare(const at::Tensor& found, const at::Tensor& expected);

/// Like `compare`, but with one absolute tolerance for all elements.
Deviation compare_within(const at::Tensor& found, const at::Tensor& expected, double tolerance);

}  // namespace oasis::nn::self_check

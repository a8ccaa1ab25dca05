#pragma once

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/core/Tensor.h>
#include <ATen/ops/randn.h>
#include <fmt/format.h>

#include <cstdint>
#include <string>

#include "nn/self_check/comparison.h"
#include "oasis/core/device.h"

namespace oasis::nn::self_check {

/// A test input, with the same values for the reference and for the kernel.
struct Operand {
  at::Tensor exact;      ///< float64 on the CPU
  at::Tensor on_device;  ///< in the kernel's dtype
};

/// Upscales `[C, H, W]` by `scale` with nearest-neighbour interpolation.
inline at::Tensor repeated_pixels(const at::Tensor& planes, std::int64_t scale) {
  return planes.repeat_interleave(scale, 1).repeat_interleave(scale, 2);
}

/// Creates the inputs for one dtype, and remembers the worst result.
class Trial {
 public:
  Trial(c10::Device device, at::ScalarType dtype)
      : device_(device), dtype_(dtype), generator_(at::make_generator<at::CPUGeneratorImpl>(1)) {}

  at::ScalarType dtype() const { return dtype_; }
  bool is_16_bit() const { return dtype_ != at::kFloat; }
  const Deviation& worst() const { return worst_; }

  at::Tensor upload(const at::Tensor& x) const {
    return x.to(device_, x.scalar_type(), /*non_blocking=*/false, /*copy=*/true);
  }

  /// Returns normally distributed values that differ at each call, so that a kernel that writes
  /// nothing cannot pass because recycled memory holds the right answer.
  Operand random(at::IntArrayRef sizes, at::ScalarType dtype) {
    const at::Tensor values = at::randn(sizes, generator_, at::kFloat).to(dtype);
    return {values.to(at::kDouble), upload(values)};
  }
  Operand random(at::IntArrayRef sizes) { return random(sizes, dtype_); }

  /// Compares `found` with `expected` within the tolerance of `compare`, and records the deviation.
  void expect(const std::string& what, const at::Tensor& found, const at::Tensor& expected) {
    record(what, compare(found.cpu(), expected));
  }

  /// Like `expect`, but with one absolute tolerance for all elements.
  void expect_within(const std::string& what, const at::Tensor& found, const at::Tensor& expected,
                     double tolerance) {
    record(what, compare_within(found.cpu(), expected, tolerance));
  }

 private:
  void record(const std::string& what, const Deviation& deviation) {
    if (deviation.ratio <= worst_.ratio) return;
    worst_ = {deviation.ratio,
              fmt::format("{} in {}: {}", what, precision_name(dtype_), deviation.description)};
  }

  c10::Device device_;
  at::ScalarType dtype_;
  at::Generator generator_;
  Deviation worst_;
};

}  // namespace oasis::nn::self_check

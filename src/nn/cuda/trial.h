#pragma once

#include <ATen/CPUGeneratorImpl.h>
#include <ATen/core/Tensor.h>
#include <ATen/ops/randn.h>
#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "nn/custom_kernels.h"
#include "nn/self_check/comparison.h"
#include "oasis/core/device.h"
#include "oasis/core/error.h"

namespace oasis::nn::self_check {

/// A test input, with the same values for the reference and for the kernel.
struct Operand {
  at::Tensor exact;      ///< float64 on the CPU
  at::Tensor on_device;  ///< in the kernel's dtype
};

/// Selects q, k or v from a packed `[B, N, 3, ...]`, as a strided view like those the model passes.
inline Operand part_of(const Operand& packed, std::int64_t index) {
  return {packed.exact.select(2, index), packed.on_device.select(2, index)};
}

/// The token grid of the attention checks. Like the other sizes of the checks, it is no multiple of
/// a kernel's tile size, and spans more than one thread block.
inline constexpr TokenGrid kTrialGrid{3, 5, 9};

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

  /// Head dim 32 exercises the kernels without tensor cores; 64 and 128 use them in 16 bits.
  std::vector<std::int64_t> head_dims() const {
    if (is_16_bit()) return {32, 64, 128};
    return {32, 128};
  }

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
  /// Throws if the kernel declined its inputs and gave no result.
  void expect(const std::string& what, const std::optional<at::Tensor>& found,
              const at::Tensor& expected) {
    record(what, compare(download(what, found), expected));
  }

  /// Like `expect`, but with one absolute tolerance for all elements.
  void expect_within(const std::string& what, const std::optional<at::Tensor>& found,
                     const at::Tensor& expected, double tolerance) {
    record(what, compare_within(download(what, found), expected, tolerance));
  }

 private:
  static at::Tensor download(const std::string& what, const std::optional<at::Tensor>& found) {
    if (!found || !found->defined()) throw Error(what + ": the kernel declined its inputs");
    return found->cpu();
  }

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

/// The check of each kernel, for one dtype. Each is defined beside its kernel's wrapper.
#define OASIS_ROW(name, group, backward) void check_##name(Trial& trial);
OASIS_NETWORK_KERNELS(OASIS_ROW)
#undef OASIS_ROW

}  // namespace oasis::nn::self_check

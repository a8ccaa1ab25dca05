#pragma once

#include <ATen/core/Tensor.h>
#include <c10/util/ScopeExit.h>

#include <functional>
#include <vector>

#include "nn/custom_kernels.h"

namespace oasis::bench {

using Tensors = std::vector<at::Tensor>;

struct WorkOptions {
  c10::Device device;
  at::ScalarType precision;  ///< of the networks; frames are always float32
  /// Whether inputs have the size of 720p inference, or for `backward` that of a stage 1 training
  /// step. Otherwise they are tiny.
  bool full_size = false;
  bool backward = false;
};

/// A call of the layer that uses a kernel, on random inputs of its own.
struct KernelWork {
  /// Returns the layer's results, or the gradients of its inputs. It may overwrite the inputs.
  std::function<Tensors()> run;
  Tensors inputs;    ///< what `run` reads
  double flops = 0;  ///< 0 for a kernel that is limited by memory bandwidth
};

/// Draws the inputs from the device's global generator. The work is the kernel's plain form if it
/// is both made and run under `switch_off`, and otherwise its fused form.
KernelWork make_kernel_work(nn::CudaKernel kernel, const WorkOptions& options);

/// Switches `kernel` off in all threads, until the result is destroyed.
[[nodiscard]] inline auto switch_off(nn::CudaKernel kernel) {
  nn::suspended_kernels |= nn::bit_of(kernel);
  return c10::make_scope_exit([kernel] { nn::suspended_kernels &= ~nn::bit_of(kernel); });
}

}  // namespace oasis::bench

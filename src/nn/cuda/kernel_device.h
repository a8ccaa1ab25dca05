#pragma once

#include <ATen/core/Tensor.h>

#include "kernels/element.h"

/// The only CUDA queries that the kernel wrappers make. tests/kernels/self_check redefines these
/// functions for emulated kernels, so that the wrappers run on CPU tensors.
namespace oasis::nn {

/// Whether the tensor is on a GPU of a generation that the kernels are written for.
bool on_kernel_card(const at::Tensor& x);

/// The current stream of the tensor's device.
kernels::Stream kernel_stream(const at::Tensor& x);

struct GpuLimits {
  int multiprocessors;
  int shared_bytes;          ///< dynamic shared memory that a block can opt in to
  bool tensor_cores = true;  ///< false on Turing, where every dtype takes the plain kernels
};

GpuLimits gpu_limits(const at::Tensor& x);

}  // namespace oasis::nn

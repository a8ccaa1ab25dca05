#pragma once

#include <array>
#include <cstddef>

namespace oasis::nn {

/// The custom CUDA kernels (kernels/), in the units in which they are checked and disabled. Each
/// value covers all variants: dtypes, tensor-core and plain paths, forward and backward.
enum class CudaKernel {
  modulated_norm,
  norm_rope,
  gated_residual,
  gelu,
  norm_silu,
  biased_residual,
  temporal_winograd,
  window_attention,
  block_attention,
  masked_attention,
  routing_cells,
  conv_epilogue,
  pixel_shuffle,
  overflow_guard,
  yuv420,
  color_fix,
  optical_flow,
  stabiliser,
};

enum class KernelGroup {
  network,      ///< kernels with a plain path, which runs from compute capability 7.5
  tensor_core,  ///< kernels without a plain path; they need 8.0 (kernels/CMakeLists.txt)
  frame,        ///< the float32 kernels of `frame_ops`, which also run from 7.5
};

struct NamedKernel {
  CudaKernel kernel;
  const char* name;
  KernelGroup group = KernelGroup::network;
};

/// The entries must be in the order of `CudaKernel`, which indexes this array.
inline constexpr std::array kCudaKernels = {
    NamedKernel{CudaKernel::modulated_norm, "modulated_norm"},
    NamedKernel{CudaKernel::norm_rope, "norm_rope"},
    NamedKernel{CudaKernel::gated_residual, "gated_residual"},
    NamedKernel{CudaKernel::gelu, "gelu"},
    NamedKernel{CudaKernel::norm_silu, "norm_silu"},
    NamedKernel{CudaKernel::biased_residual, "biased_residual"},
    NamedKernel{CudaKernel::temporal_winograd, "temporal_winograd"},
    NamedKernel{CudaKernel::window_attention, "window_attention"},
    NamedKernel{CudaKernel::block_attention, "block_attention", KernelGroup::tensor_core},
    NamedKernel{CudaKernel::masked_attention, "masked_attention", KernelGroup::tensor_core},
    NamedKernel{CudaKernel::routing_cells, "routing_cells"},
    NamedKernel{CudaKernel::conv_epilogue, "conv_epilogue"},
    NamedKernel{CudaKernel::pixel_shuffle, "pixel_shuffle"},
    NamedKernel{CudaKernel::overflow_guard, "overflow_guard", KernelGroup::frame},
    NamedKernel{CudaKernel::yuv420, "yuv420", KernelGroup::frame},
    NamedKernel{CudaKernel::color_fix, "color_fix", KernelGroup::frame},
    NamedKernel{CudaKernel::optical_flow, "optical_flow", KernelGroup::frame},
    NamedKernel{CudaKernel::stabiliser, "stabiliser", KernelGroup::frame},
};

constexpr const char* kernel_name(CudaKernel kernel) {
  return kCudaKernels.at(static_cast<std::size_t>(kernel)).name;
}

constexpr KernelGroup kernel_group(CudaKernel kernel) {
  return kCudaKernels.at(static_cast<std::size_t>(kernel)).group;
}

}  // namespace oasis::nn

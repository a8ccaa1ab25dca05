#pragma once

#include <c10/core/Device.h>

#include <string>

namespace oasis {

/// What can run on an NVIDIA GPU, depending on its compute capability.
enum class CardUse {
  kernels,     ///< everything: compute capability 8.0 (Ampere) and later
  operations,  ///< LibTorch's operations in place of the tensor-core kernels: 7.5 (Turing)
  nothing,     ///< older GPUs, for which LibTorch 2.11 for CUDA 13 has no code
};

CardUse card_use(int major, int minor);

/// Returns what can run on a CUDA device. A device that this machine lacks counts as a recent GPU.
CardUse card_use(c10::Device device);

/// Whether the GPU has the instructions of our tensor-core kernels, which came with Ampere.
bool runs_tensor_core_kernels(c10::Device device);

/// Returns OASIS_CUSTOM_KERNELS as "on" or "off", or else its list of the kernels to switch off.
std::string custom_kernels_setting();

/// Whether memory plans can count on the fused row and decoder kernels on this device. They
/// cannot once OASIS_CUSTOM_KERNELS switches off any kernel.
bool has_fused_kernels(c10::Device device);

/// Returns a one-line note on the fallback for a GPU older than Ampere; empty for newer GPUs.
std::string card_note(const std::string& name, int major, int minor);

}  // namespace oasis

#pragma once

#include <c10/core/Device.h>

#include <string>

namespace oasis {

/// What an NVIDIA GPU serves for, by its generation.
enum class CardUse {
  kernels,     ///< everything: compute capability 8.0 (Ampere) and later
  operations,  ///< LibTorch's operations in place of this project's kernels: 7.5 (Turing)
  nothing,     ///< LibTorch 2.11 for CUDA 13 has no code for it
};

CardUse card_use(int major, int minor);

/// Of a CUDA device; one that this machine does not have counts as a new one.
CardUse card_use(c10::Device device);

/// One line on a GPU that does not serve for everything: what is done instead. Empty for others.
std::string card_note(const std::string& name, int major, int minor);

}  // namespace oasis

#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::train {

/// `count` float32 zeros in host RAM, pinned if `device` is a GPU. LibTorch's pinned tensors are
/// rounded up to a power of two, which would turn 23 GB of optimizer state into 34. If the memory
/// cannot be pinned, it is returned unpinned with a warning. Transfers must have ended before the
/// tensor is freed. Throws `std::bad_alloc`.
at::Tensor pinned_zeros(std::int64_t count, c10::Device device);

}  // namespace oasis::train

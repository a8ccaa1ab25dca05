#pragma once

#include <ATen/core/Tensor.h>

#include <cstdint>

namespace oasis::train {

/// Returns `count` float32 zeros in host RAM, pinned if `device` is a GPU. This avoids LibTorch's
/// pinned allocator, which rounds sizes up to a power of two and would turn 23 GB of optimizer
/// state into 34 GB. If pinning fails, logs a warning and returns unpinned memory. All transfers
/// must have ended before the tensor is freed. Throws `std::bad_alloc` if the allocation fails.
at::Tensor pinned_zeros(std::int64_t count, c10::Device device);

}  // namespace oasis::train

#pragma once

namespace oasis {

/// From now on, this process gets pageable memory, with one warning, whenever CUDA refuses LibTorch
/// pinned memory. WSL 2 may allow as little as 0.5 GB. Copies between pageable memory and a GPU
/// give the same values, but block the host. Does nothing without CUDA, or when called again.
/// A Python process keeps torch's own allocator, except under WSL.
void allow_pageable_fallback();

}  // namespace oasis

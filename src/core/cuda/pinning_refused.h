#pragma once

#include <cuda_runtime_api.h>

namespace oasis {

/// Warns that pageable memory is used instead of pinned memory, once per process.
void warn_of_pageable_memory(cudaError_t reason);

}  // namespace oasis

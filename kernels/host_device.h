#pragma once

/// Marks functions that both CUDA kernels and CPU loops call. Headers that use this macro also
/// compile without CUDA.
#ifdef __CUDACC__
#define OASIS_SHARED_INLINE __host__ __device__ __forceinline__
#else
#define OASIS_SHARED_INLINE [[gnu::always_inline]] inline
#endif

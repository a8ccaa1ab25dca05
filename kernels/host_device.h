#pragma once

/// Marks arithmetic that kernels share with loops on the CPU. Such a header needs no CUDA.
#ifdef __CUDACC__
#define OASIS_SHARED_INLINE __host__ __device__ __forceinline__
#else
#define OASIS_SHARED_INLINE [[gnu::always_inline]] inline
#endif

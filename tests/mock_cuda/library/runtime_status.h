#pragma once

#include <cuda_runtime_api.h>

#include <string>

#include "report.h"

/// Helpers for the return values of the mocked CUDA runtime functions.
namespace mock {

inline thread_local cudaError_t last_error = cudaSuccess;

/// Stores `value` in the output parameter `out` and returns success.
template <class T, class Value>
cudaError_t answer(T* out, Value value) {
  if (out != nullptr) *out = static_cast<T>(value);
  return cudaSuccess;
}

/// Returns an error that a correct program can encounter and handle.
inline cudaError_t fail(cudaError_t error) { return last_error = error; }

/// Returns an error caused by a bug in the program, and reports it even if the program ignores it.
inline cudaError_t reject(cudaError_t error, const std::string& reason) {
  report_violation(reason);
  return fail(error);
}

}  // namespace mock

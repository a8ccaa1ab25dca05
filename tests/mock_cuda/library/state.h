#pragma once

#include <mutex>

namespace mock {

/// The one instance of `T`, never destroyed: kernels are registered before this library's
/// constructors have run, and memory is freed after its destructors have.
template <class T>
T& immortal() {
  static auto* const instance = new T();
  return *instance;
}

/// One lock guards all shared state of the mock.
inline std::unique_lock<std::recursive_mutex> lock() {
  return std::unique_lock(immortal<std::recursive_mutex>());
}

/// What `cudaSetDevice` last chose on this thread.
inline thread_local int current_device = 0;

/// Set when this thread is refused pinned memory, until LibTorch throws its exception for that.
inline thread_local bool pinning_refused = false;

}  // namespace mock

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <vector>

#include "core/interrupt.h"
#include "core/worker_thread.h"

namespace oasis {

/// Calls `work` for the items 0 to count - 1, started in that order, on `threads` threads. The
/// calling thread is thread 0. Each item is preceded by `throw_if_interrupted`. After an exception
/// no further item is started, and the exception is rethrown once all threads have finished.
inline void on_threads(std::int64_t threads, std::size_t count,
                       const std::function<void(std::size_t item, std::size_t thread)>& work) {
  std::atomic<std::size_t> next = 0;
  const auto run = [&](std::size_t thread) {
    try {
      for (std::size_t i = next++; i < count; i = next++) {
        throw_if_interrupted();
        work(i, thread);
      }
    } catch (...) {
      next = count;
      throw;
    }
  };
  std::vector<std::future<void>> others;
  for (std::int64_t i = 1; i < threads; ++i) {
    others.push_back(std::async(std::launch::async, [&run, i] {
      keep_inherited_cpus();
      run(static_cast<std::size_t>(i));
    }));
  }
  run(0);
  for (auto& other : others) other.get();
}

}  // namespace oasis

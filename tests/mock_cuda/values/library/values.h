#pragma once

#include <cuda_runtime_api.h>
#include <dlfcn.h>

#include <cstddef>
#include <functional>
#include <string>

/// Looks up the mock's definition of `function`, which this library overrides.
#define MOCKED(function) reinterpret_cast<decltype(&(function))>(dlsym(RTLD_NEXT, #function))

namespace values {

/// Prints the text and ends the process with status 70.
[[noreturn]] void fatal(const std::string& text);

/// Returns the environment variable MOCK_VALUES_<name>, or `fallback` if it is unset.
std::string option(const char* name, const char* fallback);

/// Whether to inject a fault: true if the variable MOCK_VALUES_<name> is set and `text` contains
/// it.
bool planted(const char* name, const std::string& text);

/// The name under which a peer-to-peer copy is queued in a stream.
constexpr const char* kPeerCopy = "copy between GPUs";

/// Queues work. It runs at once, or as late as CUDA allows (MOCK_VALUES_LATE).
void enqueue(cudaStream_t stream, std::string name, std::function<void()> work);
void finish_stream(cudaStream_t stream);
void finish_all_streams();

/// Fills memory with the byte MOCK_VALUES_POISON.
void poison(void* address, std::size_t bytes);

/// While it exists, LibTorch's CUDA implementation of an operator runs on this thread as in a dry
/// run: it checks its arguments and allocates its results, but changes no memory.
struct Rehearsal {
  Rehearsal() { current = this; }
  ~Rehearsal() { current = nullptr; }
  int launches = 0;
  static inline thread_local Rehearsal* current = nullptr;
};

/// Thrown to abort a `Rehearsal` when the operator reads tensor values, such as the count of
/// `nonzero`.
struct NeedsValues {};

}  // namespace values

#pragma once

#include <cuda_runtime_api.h>
#include <dlfcn.h>

#include <cstddef>
#include <functional>
#include <string>

/// The definition that this library hides: the mock's.
#define MOCKED(function) reinterpret_cast<decltype(&(function))>(dlsym(RTLD_NEXT, #function))

namespace values {

/// Prints the text and ends the process with status 70.
[[noreturn]] void fatal(const std::string& text);

/// The variable MOCK_VALUES_<name>.
std::string option(const char* name, const char* fallback);

/// A planted fault: true if the variable MOCK_VALUES_<name> is set and `text` contains it.
bool planted(const char* name, const std::string& text);

/// The name of that work in a stream.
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

/// Ends a rehearsal in which the operator reads values, such as the count of `nonzero`.
struct NeedsValues {};

}  // namespace values

#pragma once

#include <cstddef>
#include <functional>
#include <typeinfo>

/// Connects the kernel launches of the CUDA build to the same kernels compiled for host emulation.
namespace values {

/// Copies the arguments of a launch. The result is what each thread of the grid runs.
using Binder = std::function<void()> (*)(void* kernel, void** arguments);

bool add_signature(const char* source_file, const std::type_info& function_type, Binder bind);

/// An opaque no-op that keeps the compiler from discarding `kernel`.
void keep(void* kernel);

/// Ends the process if one of these 64-bit words points to memory that the current GPU cannot
/// reach.
void check_pointers(const void* words, std::size_t count);

}  // namespace values

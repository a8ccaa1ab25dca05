#pragma once

#include <cstddef>

/// Device and pinned memory. Device memory is address space without access rights: it costs no RAM,
/// and host code that touches it crashes.
namespace mock {

/// Owners of memory other than devices, which are numbered from 0.
constexpr int kPageable = -1;
constexpr int kPinned = -2;

/// Allocates memory for `owner`, a device or `kPinned`. Returns null if out of address space.
void* allocate(std::size_t bytes, int owner);

/// Frees an allocation. Returns false if `address` is not the start of one.
bool release(void* address);

/// Tracks memory that the program has allocated itself, until `forget` is called.
void adopt(void* address, std::size_t bytes, int owner);

/// Stops tracking an allocation and returns its size, or 0 if `address` is not the start of one.
std::size_t forget(void* address);

/// The owner of the allocation that holds the whole range, or else `kPageable`.
int owner_of(const void* address, std::size_t bytes = 1);

std::size_t allocated_bytes(int owner);

}  // namespace mock

#pragma once

#include <cstddef>

/// Device and pinned memory. Device memory is address space without access rights: it costs no RAM,
/// and host code that touches it crashes.
namespace mock {

/// Owners of memory other than devices, which are numbered from 0.
constexpr int kPageable = -1;
constexpr int kPinned = -2;

/// `owner` is a device or `kPinned`. Null if the address space is exhausted.
void* allocate(std::size_t bytes, int owner);

/// False if `address` is not the start of an allocation.
bool release(void* address);

/// Counts memory that the program has allocated itself, until `forget`.
void adopt(void* address, std::size_t bytes, int owner);

/// Returns the size, or 0 if `address` is not the start of an allocation.
std::size_t forget(void* address);

/// The owner of the allocation that holds the whole range, or else `kPageable`.
int owner_of(const void* address, std::size_t bytes = 1);

std::size_t allocated_bytes(int owner);

}  // namespace mock

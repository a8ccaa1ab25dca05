#pragma once

#include <cstddef>

/// The simulated host. Programs see its RAM size in /proc/meminfo and through `sysconf`.
namespace mock {

/// The host's RAM minus the system's use and this process's use, which includes pinned memory.
std::size_t available_host_bytes();

/// The part of `available_host_bytes` that the page cache does not fill.
std::size_t unused_host_bytes();

/// Fills private anonymous memory with zeros and returns its whole pages to the system.
void discard(void* address, std::size_t bytes);

}  // namespace mock

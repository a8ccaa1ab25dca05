#pragma once

#include <cstddef>

/// The simulated host. Programs see its size in /proc/meminfo and through `sysconf`.
namespace mock {

/// Its RAM less the system's share and what this process holds, pinned memory included.
std::size_t available_host_bytes();

/// Fills private anonymous memory with zeros and returns its whole pages to the system.
void discard(void* address, std::size_t bytes);

}  // namespace mock

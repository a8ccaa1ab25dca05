#include "allocations.h"

#include <sys/mman.h>

#include <cstdint>
#include <map>
#include <string>

#include "report.h"
#include "state.h"

namespace mock {
namespace {

struct Allocation {
  std::size_t bytes;
  int owner;
};

struct Allocations {
  std::map<std::uintptr_t, Allocation> by_address;
  std::map<int, std::size_t> bytes_by_owner;
};

}  // namespace

void* allocate(std::size_t bytes, int owner) {
  const int access = owner == kPinned ? PROT_READ | PROT_WRITE : PROT_NONE;
  void* address = mmap(nullptr, bytes, access, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (address == MAP_FAILED) return nullptr;
  adopt(address, bytes, owner);
  return address;
}

void adopt(void* address, std::size_t bytes, int owner) {
  const auto held = lock();
  auto& all = immortal<Allocations>();
  all.by_address[reinterpret_cast<std::uintptr_t>(address)] = {bytes, owner};
  all.bytes_by_owner[owner] += bytes;
  record_peak(owner == kPinned ? "pinned GB" : "reserved GB, cuda:" + std::to_string(owner),
              static_cast<double>(all.bytes_by_owner[owner]) / 1e9);
}

std::size_t forget(void* address) {
  const auto held = lock();
  auto& all = immortal<Allocations>();
  const auto found = all.by_address.extract(reinterpret_cast<std::uintptr_t>(address));
  if (found.empty()) return 0;
  all.bytes_by_owner[found.mapped().owner] -= found.mapped().bytes;
  return found.mapped().bytes;
}

bool release(void* address) {
  const std::size_t bytes = forget(address);
  return bytes > 0 && munmap(address, bytes) == 0;
}

int owner_of(const void* address, std::size_t bytes) {
  const auto held = lock();
  const auto& by_address = immortal<Allocations>().by_address;
  const auto first = reinterpret_cast<std::uintptr_t>(address);
  auto found = by_address.upper_bound(first);
  if (found == by_address.begin()) return kPageable;
  --found;
  return first + bytes <= found->first + found->second.bytes ? found->second.owner : kPageable;
}

std::size_t allocated_bytes(int owner) {
  const auto held = lock();
  return immortal<Allocations>().bytes_by_owner[owner];
}

}  // namespace mock

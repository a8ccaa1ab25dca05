// Device memory is backed by host memory that ends at a guard page, and copies really move data.
#include <sys/mman.h>

#include <cstdint>
#include <cstring>
#include <vector>

#include "allocations.h"
#include "torch_hooks.h"
#include "values.h"

using namespace values;

namespace {

constexpr std::size_t kPage = 4096, kAlignment = 16;

std::size_t round_up(std::size_t bytes, std::size_t unit) {
  return (bytes + unit - 1) / unit * unit;
}

}  // namespace

// `allocate`, `release` and `fill_download` override the mock's definitions.
void* mock::allocate(std::size_t bytes, int owner) {
  const std::size_t open = round_up(bytes, kPage);
  void* pages = mmap(nullptr, kPage + open + kPage, PROT_NONE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (pages == MAP_FAILED) return nullptr;
  char* first = static_cast<char*>(pages) + kPage;
  mprotect(first, open, PROT_READ | PROT_WRITE);
  poison(first, open);
  char* address = first + open - round_up(bytes, kAlignment);
  adopt(address, bytes, owner);
  return address;
}

bool mock::release(void* address) {
  finish_all_streams();  // cudaFree and cudaFreeHost wait for the device
  const std::size_t bytes = forget(address);
  char* first = static_cast<char*>(address) - reinterpret_cast<std::uintptr_t>(address) % kPage;
  return bytes > 0 && munmap(first - kPage, kPage + round_up(bytes, kPage) + kPage) == 0;
}

void mock::fill_download(void*, std::size_t) {}

extern "C" {

// The mock's cudaMemcpyPeerAsync calls this.
cudaError_t cudaMemcpyAsync(void* to, const void* from, std::size_t bytes, cudaMemcpyKind kind,
                            cudaStream_t stream) {
  const int source = mock::owner_of(from, bytes), target = mock::owner_of(to, bytes);
  if (Rehearsal::current != nullptr && source >= 0 && target < 0) throw NeedsValues();
  const cudaError_t status = MOCKED(cudaMemcpyAsync)(to, from, bytes, kind, stream);
  if (status != cudaSuccess || Rehearsal::current != nullptr || (source < 0 && target < 0))
    return status;
  if (source == mock::kPageable) {  // CUDA stages pageable memory before the call returns
    const std::vector<char> staged(static_cast<const char*>(from),
                                   static_cast<const char*>(from) + bytes);
    enqueue(stream, "upload, pageable", [=] { std::memcpy(to, staged.data(), bytes); });
  } else {
    const char* name = source < 0         ? "upload, pinned"
                       : target < 0       ? "download"
                       : source != target ? kPeerCopy
                                          : "copy on the device";
    enqueue(stream, name, [=] { std::memmove(to, from, bytes); });
  }
  if (target == mock::kPageable) finish_stream(stream);
  return status;
}

cudaError_t cudaMemcpy(void* to, const void* from, std::size_t bytes, cudaMemcpyKind kind) {
  const cudaError_t status = cudaMemcpyAsync(to, from, bytes, kind, nullptr);
  cudaStreamSynchronize(nullptr);
  return status;
}

cudaError_t cudaMemsetAsync(void* to, int value, std::size_t bytes, cudaStream_t stream) {
  const cudaError_t status = MOCKED(cudaMemsetAsync)(to, value, bytes, stream);
  if (status == cudaSuccess && Rehearsal::current == nullptr) {
    enqueue(stream, "memset", [=] { std::memset(to, value, bytes); });
  }
  return status;
}

}  // extern "C"

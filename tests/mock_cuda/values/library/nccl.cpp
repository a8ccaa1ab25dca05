// NCCL's sum and gather, through files in the folder MOCK_VALUES_EXCHANGE. One group per process.
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <vector>

#include "settings.h"
#include "values.h"

using namespace values;

namespace {

constexpr int kSum = 0, kByte = 1, kFloat = 7, kDouble = 8;
constexpr std::size_t kTypeBytes[] = {1, 1, 4, 4, 8, 8, 2, 4, 8, 2};

/// Exchanges `own` with all ranks and returns their data concatenated.
std::vector<char> exchange(const void* own, std::size_t bytes) {
  static int calls = 0;
  const auto world = static_cast<std::size_t>(mock::setting("WORLD_SIZE", 1));
  // A rehearsal runs several jobs under one mock. The ranks of a job have the same parent.
  const std::string job = option("EXCHANGE", ".") + "/" + std::to_string(getppid());
  const std::string stem = job + "." + std::to_string(calls++) + ".";
  const std::string mine = stem + std::to_string(static_cast<int>(mock::setting("RANK", 0)));
  std::ofstream(mine + ".part", std::ios::binary)
      .write(static_cast<const char*>(own), std::streamsize(bytes));
  std::filesystem::rename(mine + ".part", mine);
  std::vector<char> all(world * bytes);
  for (std::size_t rank = 0; rank < world; ++rank) {
    const std::string file = stem + std::to_string(rank);
    for (int waited = 0; !std::filesystem::exists(file); usleep(10'000)) {
      if (++waited == 60'000) fatal("another rank did not join " + file);
    }
    if (std::filesystem::file_size(file) != bytes)
      fatal("the ranks disagree on the size of " + file);
    std::ifstream(file, std::ios::binary).read(&all[rank * bytes], std::streamsize(bytes));
  }
  return all;
}

template <class T>
void sum_into(void* to, const std::vector<char>& all, std::size_t count) {
  std::memset(to, 0, count * sizeof(T));
  for (std::size_t i = 0; i < all.size() / sizeof(T); ++i) {
    static_cast<T*>(to)[i % count] += reinterpret_cast<const T*>(all.data())[i];
  }
}

}  // namespace

extern "C" {

int ncclAllReduce(const void* from, void* to, std::size_t count, int type, int operation,
                  void* group, cudaStream_t stream) {
  if (operation != kSum || (type != kByte && type != kFloat && type != kDouble))
    fatal("NCCL reduces only sums of uint8, fp32 and fp64");
  enqueue(stream, "ncclAllReduce", [=] {
    const std::vector<char> all = exchange(from, count * kTypeBytes[type]);
    if (type == kByte) sum_into<unsigned char>(to, all, count);
    if (type == kFloat) sum_into<float>(to, all, count);
    if (type == kDouble) sum_into<double>(to, all, count);
  });
  const Rehearsal checks_only;
  return MOCKED(ncclAllReduce)(from, to, count, type, operation, group, stream);
}

int ncclAllGather(const void* from, void* to, std::size_t count, int type, void* group,
                  cudaStream_t stream) {
  enqueue(stream, "ncclAllGather", [=] {
    const std::vector<char> all = exchange(from, count * kTypeBytes[type]);
    std::memcpy(to, all.data(), all.size());
  });
  const Rehearsal checks_only;
  return MOCKED(ncclAllGather)(from, to, count, type, group, stream);
}

}  // extern "C"

#include "settings.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace mock {
namespace {

// VRAM is the nominal size less what the driver typically reserves.
constexpr Gpu kGpus[] = {
    {"gtx1080", "GTX 1080", 61, 20, 2048, 48, 8100},
    {"t4", "Tesla T4", 75, 40, 1024, 64, 14900},
    {"a100", "A100 80GB", 80, 108, 2048, 163, 81150},
    {"rtx3060", "RTX 3060", 86, 28, 1536, 99, 11900},
    {"a6000", "RTX A6000", 86, 84, 1536, 99, 48540},
    {"rtx4060", "RTX 4060", 89, 24, 1536, 99, 7800},
    {"rtx4090", "RTX 4090", 89, 128, 1536, 99, 24080},
    {"h200", "H200", 90, 132, 2048, 227, 143150},
    {"rtx5090", "RTX 5090", 120, 170, 1536, 99, 32100},
    {"gb10", "GB10", 121, 48, 1536, 99, 0},
};

Gpu chosen_gpu() {
  const char* variable = std::getenv("MOCK_CUDA_GPU");
  const char* key = variable != nullptr ? variable : "rtx4090";
  for (Gpu each : kGpus) {
    if (std::string_view(each.key) != key) continue;
    each.architecture = static_cast<int>(setting("MOCK_CUDA_ARCH", each.architecture));
    each.vram_mib =
        static_cast<std::size_t>(setting("MOCK_CUDA_VRAM_MIB", static_cast<double>(each.vram_mib)));
    return each;
  }
  std::fprintf(stderr, "[mock] unknown GPU \"%s\"; choose one of:", key);
  for (const Gpu& each : kGpus) std::fprintf(stderr, " %s", each.key);
  std::fprintf(stderr, "\n");
  _exit(2);
}

}  // namespace

std::size_t Gpu::vram_bytes() const { return shares_ram() ? host_bytes() : vram_mib << 20; }

std::size_t host_bytes() {
  return static_cast<std::size_t>(setting("MOCK_CUDA_HOST_GB", 64) * 1e9);
}

const Gpu& gpu() {
  static const Gpu chosen = chosen_gpu();
  return chosen;
}

int gpu_count() {
  static const int count = static_cast<int>(setting("MOCK_CUDA_DEVICES", 1));
  return count;
}

int driver_cuda_version() { return static_cast<int>(setting("MOCK_CUDA_DRIVER_CUDA", 13000)); }

double setting(const char* name, double fallback) {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? std::strtod(value, nullptr) : fallback;
}

}  // namespace mock

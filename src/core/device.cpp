#include "oasis/core/device.h"

#include <ATen/Context.h>
#include <ATen/Parallel.h>
#include <fmt/format.h>
#include <unistd.h>
#if defined(__linux__)
#include <sys/syscall.h>
#endif

#include <charconv>
#include <cstdlib>
#include <mutex>
#include <string_view>

#include "core/cuda_advice.h"
#include "core/gpu_generation.h"
#include "core/cuda_runtime.h"
#include "core/gpu_inventory.h"
#include "core/pinned_memory.h"
#include "core/precision.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

int parse_index(const std::string& name, std::size_t begin) {
  int index = -1;
  const char* end = name.data() + name.size();
  const auto result = std::from_chars(name.data() + begin, end, index);
  if (result.ec != std::errc() || result.ptr != end || index < 0) {
    throw Error(ExitCode::usage, fmt::format("unknown device '{}': use cpu, cuda or cuda:N", name));
  }
  return index;
}

/// Says once what is done instead on a GPU that is too old for our kernels or for LibTorch.
void describe_limits(c10::Device device) {
  static std::once_flag once;
  const auto gpu = try_gpu_properties(device);
  const auto note = gpu ? card_note(std::string(gpu->name), gpu->major, gpu->minor) : "";
  if (!note.empty()) std::call_once(once, [&] { log::info("{}", note); });
}

/// Says once why the CPU was chosen, on a machine that has an NVIDIA driver.
void warn_of_unused_gpu() {
  static std::once_flag once;
  std::call_once(once, [] {
    const std::string note = missing_gpu_note();
    if (!note.empty()) log::warn("{} The CPU is used until then.", note);
  });
}

/// Whether bf16 is the default on the CPU. Kernels never ask this: they detect their instructions.
bool cpu_defaults_to_bf16() {
  const char* variable = std::getenv("OASIS_ASSUME_CPU_BF16");
  const std::string_view value = variable == nullptr ? "" : variable;
  if (value.empty()) return processor_multiplies_bf16();
  if (value == "1" || value == "0") return value == "1";
  throw Error(ExitCode::usage,
              fmt::format("OASIS_ASSUME_CPU_BF16 is '{}': set it to 1 or 0, or unset it", value));
}

}  // namespace

c10::Device parse_device(const std::string& name) {
  const auto device = parse_devices(name, gpu_count()).front();
  if (device.is_cuda()) describe_limits(device);
  return device;
}

std::vector<c10::Device> parse_devices(const std::string& name, int gpus) {
  if (name.empty() && gpus == 0) warn_of_unused_gpu();
  if (name == "cpu" || (name.empty() && gpus == 0)) return {c10::Device(c10::kCPU)};
  const bool indexed = name.starts_with("cuda:");
  if (!name.empty() && name != "cuda" && !indexed) {
    throw Error(ExitCode::usage, fmt::format("unknown device '{}': use cpu, cuda or cuda:N", name));
  }
  const int first = indexed ? parse_index(name, 5) : 0;
  if (first >= gpus) {
    if (const std::string note = missing_gpu_note(); !note.empty()) {
      throw Error(fmt::format("{} Use --device cpu until then.", note));
    }
    if (!built_with_cuda()) {
      throw Error("this build has no CUDA, and no NVIDIA driver was found: use --device cpu. " +
                  cuda_rebuild_advice());
    }
    throw Error(fmt::format(
        "device '{}' is not available: {} CUDA device(s) found; use --device cpu", name, gpus));
  }
  refuse_old_cudnn();
  allow_pageable_fallback();
  std::vector<c10::Device> devices;
  for (int index = first; index < (indexed ? first + 1 : gpus); ++index) {
    devices.emplace_back(c10::kCUDA, static_cast<c10::DeviceIndex>(index));
  }
  const c10::Device first_device = devices.front();
  std::erase_if(devices, [](c10::Device device) { return card_use(device) == CardUse::nothing; });
  if (!devices.empty()) return devices;
  describe_limits(first_device);
  return {c10::Device(c10::kCPU)};
}

bool processor_multiplies_bf16() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("avx512bf16") || __builtin_cpu_supports("amx-bf16");
#else
  return false;
#endif
}

bool has_matrix_units() {
#if defined(__x86_64__) && defined(__linux__)
  // Linux wants to be asked, for the tiles' 8 KiB make its threads' states larger.
  static const bool allowed = [] {
    constexpr long request_permission = 0x1023, tile_data = 18;  // asm/prctl.h, Intel SDM 13.1
    return __builtin_cpu_supports("amx-bf16") && __builtin_cpu_supports("amx-tile") &&
           syscall(SYS_arch_prctl, request_permission, tile_data) == 0;
  }();
  return allowed;
#else
  return false;
#endif
}

c10::ScalarType precision_from(const std::string& name, c10::Device device) {
  const bool bf16_on_cpu = cpu_defaults_to_bf16();  // a bad value is an error even where unused
  if (name.empty()) {
    const bool multiplies_bf16 =
        device.is_cuda() ? card_use(device) == CardUse::kernels : bf16_on_cpu;
    return multiplies_bf16 ? c10::kBFloat16 : c10::kFloat;
  }
  if (name == "fp32") return c10::kFloat;
  if (name == "bf16") return c10::kBFloat16;
  if (name == "fp16") return c10::kHalf;
  throw Error(ExitCode::usage, fmt::format("unknown precision '{}': use fp32, bf16 or fp16", name));
}

c10::ScalarType convolution_precision(c10::ScalarType precision, c10::Device device) {
  const bool widens = precision == c10::kBFloat16 && device.is_cpu() && !has_matrix_units();
  return widens ? c10::kFloat : precision;
}

void set_tf32_for(const std::string& name) {
  if (name != "fp32") return;
  // A user's code may read torch's older flags, which throws unless they agree with the newer.
  at::Context& context = at::globalContext();
  context.setAllowTF32CuDNN(false);
  context.setFloat32MatmulPrecision("highest");  // for cuBLAS and oneDNN
  // cuDNN now inherits this setting, which would otherwise follow `torch.backends.fp32_precision`.
  context.setFloat32Precision(at::Float32Backend::CUDA, at::Float32Op::ALL,
                              at::Float32Precision::IEEE);
}

std::string precision_name(c10::ScalarType type) {
  if (type == c10::kBFloat16) return "bf16";
  if (type == c10::kHalf) return "fp16";
  return "fp32";
}

void set_threads(int threads) {
  if (threads > 0) {
    at::set_num_threads(threads);
  } else if (std::getenv("OMP_NUM_THREADS") == nullptr && at::get_num_threads() > thread_count(0)) {
    at::set_num_threads(thread_count(0));  // LibTorch's default ignores cgroup quotas
  }
}

}  // namespace oasis

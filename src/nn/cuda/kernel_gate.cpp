#include "nn/cuda/kernel_gate.h"

#include <ATen/cuda/CUDAContextLight.h>
#include <c10/cuda/CUDAFunctions.h>
#include <c10/cuda/CUDAGuard.h>
#include <c10/util/ScopeExit.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "core/clock.h"
#include "core/cuda_advice.h"
#include "core/gpu_driver.h"
#include "core/gpu_generation.h"
#include "core/gpu_inventory.h"
#include "kernels/build_info.h"
#include "nn/self_check/run_checks.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis::nn {
namespace {

/// Set while this thread runs a check, which calls the kernels that are still awaiting a verdict.
thread_local bool checking = false;

KernelSet kernels_of(KernelGroup group) {
  KernelSet kernels = 0;
  for (const KernelRecord& each : kCudaKernels) {
    if (each.group == group) kernels |= bit_of(each.kernel);
  }
  return kernels;
}

/// Reads the comma-separated `names` of OASIS_CUSTOM_KERNELS.
KernelSet kernels_named(const std::string& names) {
  KernelSet kernels = 0;
  std::istringstream list(names);
  for (std::string name; std::getline(list, name, ',');) {
    const auto found = std::ranges::find(kCudaKernels, name, &KernelRecord::name);
    if (found == kCudaKernels.end()) {
      std::vector<const char*> known(kCudaKernels.size());
      std::ranges::transform(kCudaKernels, known.begin(), &KernelRecord::name);
      throw Error(
          ExitCode::usage,
          fmt::format("OASIS_CUSTOM_KERNELS: there is no kernel '{}'; set it to on, off, or "
                      "the kernels to switch off, from {}",
                      name, fmt::join(known, ",")));
    }
    kernels |= bit_of(found->kernel);
  }
  return kernels;
}

struct Gate {
  std::mutex deciding;
  std::atomic<KernelSet> enabled = 0;
  std::atomic<KernelSet> decided = 0;
};

Gate& gate_of(c10::Device device) {
  static std::array<Gate, C10_COMPILE_TIME_MAX_GPUS> gates;
  return gates.at(static_cast<std::size_t>(device.index()));
}

c10::Device with_index(c10::Device device) {
  return device.has_index() ? device : c10::Device(c10::kCUDA, c10::cuda::current_device());
}

struct Decision {
  KernelSet enabled;
  std::string summary;
  KernelSet decided = kAllKernels;
};

enum class UseCache { no, yes };

bool check_is_skipped() {
  const char* variable = std::getenv("OASIS_SKIP_KERNEL_CHECK");
  const std::string_view value = variable != nullptr ? variable : "";
  return !value.empty() && value != "0";
}

self_check::VerdictCache cache_for(c10::Device device) {
  const auto* gpu = at::cuda::getDeviceProperties(device.index());
  std::string uuid;
  for (const char byte : gpu->uuid.bytes) {
    uuid += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  }
  int driver_api = 0;
  C10_CUDA_CHECK(cudaDriverGetVersion(&driver_api));
  return {self_check::verdict_file(uuid),
          fmt::format("{}, driver {} (CUDA {}), build {}", describe_gpu(device),
                      nvidia_driver_version(), driver_api, kernels::build_id())};
}

/// Runs the self-check and enables the `wanted` kernels that pass. `reported` holds the kernels of
/// an earlier decision, whose failures are not logged again.
Decision decide_by_check(c10::Device device, const KernelChecks& checks, UseCache use_cache,
                         KernelSet wanted, KernelSet reported) {
  const self_check::VerdictCache cache = cache_for(device);
  const self_check::Subject gpu{
      [&](CudaKernel kernel) {
        checking = true;
        const auto done = c10::make_scope_exit([] { checking = false; });
        return checks.check(kernel, device);
      },
      [device] { c10::cuda::getCurrentCUDAStream(device.index()).synchronize(); },
      checks.include_frame_kernels ? wanted : wanted & ~kernels_of(KernelGroup::frame)};
  const auto start = std::chrono::steady_clock::now();
  self_check::Verdicts verdicts = self_check::run_checks(
      gpu, use_cache == UseCache::yes ? cache.load() : self_check::Verdicts(), cache);
  std::erase_if(verdicts, [&](const auto& each) { return (wanted & bit_of(each.first)) == 0; });
  KernelSet enabled = 0, decided = ~wanted;
  std::vector<const char*> failed;
  for (const auto& [kernel, failure] : verdicts) {
    decided |= bit_of(kernel);
    if (failure.empty()) enabled |= bit_of(kernel);
    if (failure.empty() || (reported & bit_of(kernel)) != 0) continue;
    failed.push_back(kernel_name(kernel));
    log::warn(
        "CUDA kernel {} failed its self-check on {} ({}); LibTorch's operators are used instead",
        kernel_name(kernel), device.str(), failure);
  }
  std::string summary =
      fmt::format("{} of {} passed the self-check in {:.2f} s", verdicts.size() - failed.size(),
                  verdicts.size(), seconds_since(start));
  if (!failed.empty()) {
    log::warn("please report this with the output of oasis-infer --doctor, which checks again");
    summary +=
        fmt::format("; FAILED, and replaced by LibTorch's operators: {}", fmt::join(failed, ", "));
  }
  return {enabled, summary, decided};
}

Decision decide(c10::Device device, const KernelChecks& checks, UseCache use_cache,
                KernelSet reported) {
  const std::string setting = custom_kernels_setting();
  if (setting == "off") return {0, "not used: OASIS_CUSTOM_KERNELS is off"};
  KernelSet wanted = setting == "on" ? kAllKernels : ~kernels_named(setting);
  if (card_use(device) == CardUse::nothing) {  // `parse_device` has already reported this GPU
    return {0, "not used: they need compute capability 7.5"};
  }
  const c10::cuda::CUDAGuard guard(device);
  // Every build includes the Turing kernels, so only newer GPUs can lack compiled code.
  if (runs_tensor_core_kernels(device) && !kernels::compiled_for_current_device()) {
    const std::string note = fmt::format(
        "this build has no CUDA kernels for {}, only for architectures {}; LibTorch's slower "
        "operators are used instead. {}",
        describe_gpu(device), kernels::compiled_architectures(), cuda_rebuild_advice());
    log::warn("{}", note);
    return {0, note};
  }
  if (!runs_tensor_core_kernels(device)) wanted &= ~kernels_of(KernelGroup::tensor_core);
  Decision decision = check_is_skipped()
                          ? Decision{wanted, "not checked: OASIS_SKIP_KERNEL_CHECK is set"}
                          : decide_by_check(device, checks, use_cache, wanted, reported);
  if (setting != "on") decision.summary += "; switched off by OASIS_CUSTOM_KERNELS: " + setting;
  return decision;
}

}  // namespace

bool kernel_enabled(CudaKernel kernel, c10::Device device, const KernelChecks& checks) {
  if (!device.is_cuda()) return false;
  if (checking) return true;
  const c10::Device gpu = with_index(device);
  Gate& gate = gate_of(gpu);
  if ((gate.decided & bit_of(kernel)) == 0) {
    const std::lock_guard lock(gate.deciding);
    const KernelSet earlier = gate.decided;
    if ((earlier & bit_of(kernel)) == 0) {
      const Decision decision = decide(gpu, checks, UseCache::yes, earlier);
      gate.enabled |= decision.enabled & ~earlier;
      gate.decided |= decision.decided;
    }
  }
  return (gate.enabled & ~suspended_kernels & bit_of(kernel)) != 0;
}

std::string recheck_kernels(c10::Device device, const KernelChecks& checks) {
  if (!device.is_cuda()) return "not used on the CPU";
  const c10::Device gpu = with_index(device);
  Gate& gate = gate_of(gpu);
  const std::lock_guard lock(gate.deciding);
  const Decision decision = decide(gpu, checks, UseCache::no, 0);
  gate.enabled = decision.enabled;
  gate.decided = decision.decided;
  return decision.summary;
}

}  // namespace oasis::nn

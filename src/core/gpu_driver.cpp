#include "core/gpu_driver.h"

#include <dlfcn.h>
#include <fmt/format.h>

#include <charconv>
#include <fstream>
#include <sstream>

#include "core/child_process.h"
#include "core/cuda_advice.h"

namespace oasis {
namespace {

/// Returns the output of `nvidia-smi`; empty if it is missing, fails, or hangs, as it does with a
/// broken driver.
std::string query_driver(const std::string& field, std::chrono::milliseconds timeout,
                         const std::string& elsewhere) {
  for (const std::string& program : {std::string("nvidia-smi"), elsewhere}) {
    const auto output = run_child({program, "--query-gpu=" + field, "--format=csv,noheader"},
                                  /*with_errors=*/false, timeout);
    if (output) return output->succeeded ? output->text : "";
  }
  return {};
}

/// The first word of the form "550.163.01".
std::string first_version(std::istream&& text) {
  for (std::string word; text >> word;) {
    const auto dot = word.find('.');
    const bool numeric = word.find_first_not_of("0123456789.") == std::string::npos;
    if (numeric && dot != std::string::npos && dot > 0) return word;
  }
  return {};
}

/// Advice for a driver that is too old; empty for consumer GPUs, which the package does not
/// support.
std::string compatibility_advice(const std::string& gpu_names) {
  if (gpu_names.find("GeForce") != std::string::npos ||
      gpu_names.find("TITAN") != std::string::npos) {
    return {};
  }
  return " On a data-centre GPU with driver 535 or newer, NVIDIA's compatibility package is "
         "enough: "
         "install cuda-compat-13-0 and add /usr/local/cuda-13.0/compat to LD_LIBRARY_PATH.";
}

}  // namespace

std::string nvidia_driver_version(std::chrono::milliseconds timeout, const std::string& elsewhere) {
  const std::string version =
      first_version(std::istringstream(query_driver("driver_version", timeout, elsewhere)));
  return version.empty() ? first_version(std::ifstream("/sys/module/nvidia/version")) : version;
}

std::string nvidia_gpu_names() { return query_driver("name", kDriverQueryTimeout, kWslNvidiaSmi); }

int driver_library_cuda_version() {
  void* library = ::dlopen("libcuda.so.1", RTLD_LAZY);  // stays loaded, as for any CUDA program
  if (library == nullptr) return 0;
  const auto get_version = reinterpret_cast<int (*)(int*)>(::dlsym(library, "cuDriverGetVersion"));
  int version = 0;
  return get_version != nullptr && get_version(&version) == 0 ? version : 0;
}

std::string explain_missing_gpu(const std::string& driver_version, bool built_with_cuda,
                                const std::string& cuda_error, int library_cuda,
                                const std::string& gpu_names) {
  constexpr int cuda_13 = 13000;
  int major_version = 0;
  std::from_chars(driver_version.data(), driver_version.data() + driver_version.size(),
                  major_version);
  const std::string rebuild = built_with_cuda ? "" : " " + cuda_rebuild_advice();
  const bool old_driver = major_version > 0 && major_version < kOldestDriver;
  if (old_driver && library_cuda < cuda_13) {
    return fmt::format(
        "NVIDIA driver {} is too old: CUDA 13 needs {} or newer. Upgrade it from your "
        "distribution or from https://www.nvidia.com/drivers (see docs/gpus.md) and reboot.{}{}",
        driver_version, kOldestDriver, compatibility_advice(gpu_names), rebuild);
  }
  if (old_driver && !cuda_error.empty()) {
    return fmt::format(
        "CUDA cannot use NVIDIA driver {} through the compatibility package ({}). The package "
        "supports only some GPUs and drivers; upgrade the driver to {} or newer (see "
        "docs/gpus.md).",
        driver_version, cuda_error, kOldestDriver);
  }
  if (major_version > 0 && library_cuda > 0 && library_cuda < cuda_13) {
    return fmt::format(
        "NVIDIA driver {} can run CUDA 13, but the libcuda.so.1 in use supports only CUDA {}.{}. "
        "Remove its folder from LD_LIBRARY_PATH, or uninstall an older cuda-compat package.{}",
        driver_version, library_cuda / 1000, library_cuda % 1000 / 10, rebuild);
  }
  if (major_version > 0 && !built_with_cuda) {
    return fmt::format("NVIDIA driver {} is installed, but this build has no CUDA.{}",
                       driver_version, rebuild);
  }
  if (cuda_error.empty()) return {};
  return fmt::format("CUDA cannot use the NVIDIA driver ({}). Check that nvidia-smi works.",
                     cuda_error);
}

}  // namespace oasis

#include "core/gpu_driver.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <csignal>
#include <fstream>
#include <sstream>

#include "core/cuda_advice.h"

namespace oasis {
namespace {

/// Starts `program` (nvidia-smi) with its standard output on the descriptor `output`. Returns its
/// process ID, or -1 if it cannot be started.
pid_t start_driver_query(std::string program, const std::string& field, int output) {
  std::string query = "--query-gpu=" + field;
  std::string format = "--format=csv,noheader";
  char* const arguments[] = {program.data(), query.data(), format.data(), nullptr};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  // Standard input may carry the video.
  posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t child = -1;
  const int error = posix_spawnp(&child, program.c_str(), &actions, nullptr, arguments, environ);
  posix_spawn_file_actions_destroy(&actions);
  return error == 0 ? child : -1;
}

/// Appends everything read from `input` to `text`. Returns false unless EOF is reached in time.
bool read_to_end(int input, std::chrono::milliseconds timeout, std::string& text) {
  constexpr std::size_t longest = 65536;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (text.size() < longest) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) break;
    pollfd request{input, POLLIN, 0};
    if (::poll(&request, 1, static_cast<int>(left.count())) <= 0) continue;
    char buffer[256];
    const ssize_t count = ::read(input, buffer, sizeof buffer);
    if (count == 0) return true;
    if (count > 0) text.append(buffer, static_cast<std::size_t>(count));
  }
  return false;
}

/// Returns the output of `nvidia-smi`; empty if it is missing, fails, or hangs, as it does with a
/// broken driver.
std::string query_driver(const std::string& field, std::chrono::milliseconds timeout,
                         const std::string& elsewhere) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return {};
  pid_t child = start_driver_query("nvidia-smi", field, ends[1]);
  if (child <= 0) child = start_driver_query(elsewhere, field, ends[1]);
  ::close(ends[1]);
  std::string text;
  const bool ended = child > 0 && read_to_end(ends[0], timeout, text);
  ::close(ends[0]);
  if (child <= 0) return {};
  if (!ended) ::kill(child, SIGKILL);
  // A process that is stuck in the driver does not even react to SIGKILL.
  int status = 0;
  while (::waitpid(child, &status, ended ? 0 : WNOHANG) < 0 && errno == EINTR) {
  }
  return ended && status == 0 ? text : std::string();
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

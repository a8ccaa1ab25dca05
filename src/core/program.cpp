#include "core/program.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>
#include <link.h>

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "core/gpu_memory.h"
#include "core/threads.h"
#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

// The first line: what follows in messages of libraries is of no use to users.
int fail(ExitCode code, const std::string& message) {
  log::error("{}", message.substr(0, message.find('\n')));
  return static_cast<int>(code);
}

/// The folder of the loaded shared library whose path ends in `ending`, or an empty path.
std::filesystem::path library_folder(std::string_view ending) {
  struct Search {
    std::string_view ending;
    std::filesystem::path folder;
  } search{ending, {}};
  const auto visit = [](dl_phdr_info* library, std::size_t /*size*/, void* data) {
    Search& wanted = *static_cast<Search*>(data);
    if (!std::string_view(library->dlpi_name).ends_with(wanted.ending)) return 0;
    wanted.folder = std::filesystem::path(library->dlpi_name).parent_path();
    return 1;
  };
  dl_iterate_phdr(visit, &search);
  return search.folder;
}

/// Where shipped files may lie, in the order of preference.
std::vector<std::filesystem::path> shipped_folders() {
  const auto package = library_folder("/oasis_vsr/lib/liboasis_vsr.so");
  if (!package.empty()) return {package / "../share"};  // the program is Python
  std::error_code error;
  const auto folder = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (error) return {};
  std::vector folders = {folder / "../..", folder / "../share/oasis"};
  // A user's program lies elsewhere, but links an installation's LibTorch.
  const auto libtorch = library_folder("/lib/oasis/libc10.so");
  if (!libtorch.empty()) folders.push_back(libtorch / "../../share/oasis");
  return folders;
}

}  // namespace

int run_program(const std::function<int()>& body, const char* memory_hint) {
#ifndef __SANITIZE_ADDRESS__
  // Runs before the libraries' own: LibTorch would spend a tenth of a second taking itself apart.
  on_exit(
      [](int code, void* /*nothing*/) {
        std::fflush(nullptr);
        std::_Exit(code);
      },
      nullptr);
#endif
  try {
    spread_over_places();
    return body();
  } catch (const Error& error) {
    log::error("{}", error.what());
    return static_cast<int>(error.code());
  } catch (const c10::OutOfMemoryError& error) {
    return fail(ExitCode::out_of_memory, fmt::format("not enough memory on the device: {}; {}",
                                                     memory_hint, error.what_without_backtrace()));
  } catch (const std::exception& error) {
    if (is_out_of_memory(error)) {
      return fail(ExitCode::out_of_memory, fmt::format("not enough memory: {}", memory_hint));
    }
    const auto* of_torch = dynamic_cast<const c10::Error*>(&error);
    return fail(ExitCode::failed,
                of_torch != nullptr ? of_torch->what_without_backtrace() : error.what());
  }
}

std::filesystem::path shipped_path(const std::filesystem::path& name) {
  std::error_code error;
  for (const auto& place : shipped_folders()) {
    const auto path = (place / name).lexically_normal();
    if (std::filesystem::exists(path, error)) return path;
  }
  return {};
}

}  // namespace oasis

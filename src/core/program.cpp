#include "core/program.h"

#include <c10/util/Exception.h>
#include <fmt/format.h>
#include <link.h>

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <new>
#include <string>
#include <string_view>
#include <system_error>

#include "oasis/core/error.h"
#include "oasis/core/log.h"

namespace oasis {
namespace {

// The first line: what follows in messages of libraries is of no use to users.
int fail(ExitCode code, const std::string& message) {
  log::error("{}", message.substr(0, message.find('\n')));
  return static_cast<int>(code);
}

/// `share/oasis` of the installation whose LibTorch this process has loaded, or an empty path. A
/// user's program lies elsewhere, but links that copy.
std::filesystem::path installed_data() {
  std::filesystem::path folder;
  const auto visit = [](dl_phdr_info* library, std::size_t /*size*/, void* result) {
    if (!std::string_view(library->dlpi_name).ends_with("/lib/oasis/libc10.so")) return 0;
    *static_cast<std::filesystem::path*>(result) =
        std::filesystem::path(library->dlpi_name).parent_path() / "../../share/oasis";
    return 1;
  };
  dl_iterate_phdr(visit, &folder);
  return folder;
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
    return body();
  } catch (const Error& error) {
    log::error("{}", error.what());
    return static_cast<int>(error.code());
  } catch (const std::bad_alloc&) {
    return fail(ExitCode::out_of_memory, fmt::format("not enough memory: {}", memory_hint));
  } catch (const c10::OutOfMemoryError& error) {
    return fail(ExitCode::out_of_memory, fmt::format("not enough memory on the device: {}; {}",
                                                     memory_hint, error.what_without_backtrace()));
  } catch (const c10::Error& error) {
    return fail(ExitCode::failed, error.what_without_backtrace());
  } catch (const std::exception& error) {
    return fail(ExitCode::failed, error.what());
  }
}

std::filesystem::path shipped_path(const std::filesystem::path& name) {
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return {};
  const auto folder = program.parent_path();
  for (const auto& place : {folder / "../..", folder / "../share/oasis", installed_data()}) {
    if (place.empty()) continue;
    const auto path = (place / name).lexically_normal();
    if (std::filesystem::exists(path, error)) return path;
  }
  return {};
}

}  // namespace oasis

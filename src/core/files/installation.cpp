#include "core/files/installation.h"

#include <link.h>

#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <system_error>
#include <vector>

#include "core/program.h"

namespace oasis {
namespace {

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

/// The folder of this process's executable, or an empty path.
std::filesystem::path executable_folder() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
}

/// The folders that may hold the bundled files, in order of preference.
std::vector<std::filesystem::path> shipped_folders() {
  if (const auto package = python_package(); !package.empty()) return {package / "share"};
  const auto folder = executable_folder();
  if (folder.empty()) return {};
  std::vector folders = {folder / "../..", folder / "../share/oasis"};
  // A user's program lies outside the OASIS installation, so also locate the installation through
  // the LibTorch library that the program loaded from it.
  const auto libtorch = library_folder("/lib/oasis/libc10.so");
  if (!libtorch.empty()) folders.push_back(libtorch / "../../share/oasis");
  return folders;
}

}  // namespace

std::filesystem::path python_package() {
  const auto programs = executable_folder();
  if (programs.native().ends_with("/oasis_vsr/bin")) return programs.parent_path();
  return library_folder("/oasis_vsr/lib/liboasis_vsr.so").parent_path();
}

std::filesystem::path shipped_path(const std::filesystem::path& name) {
  std::error_code error;
  for (const auto& place : shipped_folders()) {
    const auto path = (place / name).lexically_normal();
    if (std::filesystem::exists(path, error)) return path;
  }
  return {};
}

std::string python_program() {
  const char* path = std::getenv("OASIS_LAUNCHER_PYTHON");
  return path != nullptr && *path != '\0' ? path : "python3";
}

}  // namespace oasis

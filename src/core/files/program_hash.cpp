#include "core/files/program_hash.h"

#include "core/files/input_identity.h"
#include "oasis/core/error.h"

namespace oasis {

std::string program_hash() {
  static const std::string of_executable = [] {
    // This path opens the running program even after a rebuild has replaced its file.
    const std::filesystem::path executable = "/proc/self/exe";
    try {
      return short_hash(file_hash(executable));
    } catch (const Error&) {
      return short_hash(file_stamp(executable));
    }
  }();
  return of_executable;
}

}  // namespace oasis

#include "core/files/program_hash.h"

#include "core/files/input_identity.h"
#include "oasis/core/error.h"

namespace oasis {

const std::string& program_hash() {
  static const std::string hash = [] {
    // This path opens the running program even after a rebuild has replaced its file.
    const std::filesystem::path executable = "/proc/self/exe";
    try {
      return short_hash(file_hash(executable));
    } catch (const Error&) {
      return short_hash(file_stamp(executable));
    }
  }();
  return hash;
}

}  // namespace oasis

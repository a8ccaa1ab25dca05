#include "support/paths.h"

namespace oasis::test {

std::string source_dir() { return OASIS_SOURCE_DIR; }
std::string build_dir() { return OASIS_BUILD_DIR; }
std::string bin_dir() { return build_dir() + "/bin"; }
std::string compat_dir() { return build_dir() + "/compat"; }

std::string preload_library(const std::string& name) {
  return build_dir() + "/tests/support/preload/liboasis_" + name + ".so";
}

}  // namespace oasis::test

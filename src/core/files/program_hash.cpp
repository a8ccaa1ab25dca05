#include "core/files/program_hash.h"

#include <map>
#include <mutex>

#include "core/files/input_identity.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

struct InterpretedCode {
  std::mutex mutex;
  std::map<std::string, std::string> hashes;
};

InterpretedCode& interpreted_code() {
  static InterpretedCode code;
  return code;
}

}  // namespace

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
  InterpretedCode& code = interpreted_code();
  const std::lock_guard lock(code.mutex);
  std::string hash = of_executable;
  for (const auto& [name, of_code] : code.hashes) hash = short_hash(hash.append(of_code));
  return hash;
}

void add_to_program_hash(const std::string& name, const std::string& hash) {
  InterpretedCode& code = interpreted_code();
  const std::lock_guard lock(code.mutex);
  code.hashes[name] = hash;
}

}  // namespace oasis

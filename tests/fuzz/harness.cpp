#include "harness.h"

#include <algorithm>
#include <fstream>
#include <stdexcept>

#include "support/temporary_folder.h"

namespace oasis::fuzz {

void require(bool holds, const char* property) {
  if (!holds) throw std::logic_error(std::string("violated: ") + property);
}

std::string_view next_part(std::string_view& input) {
  const std::string_view part = input.substr(0, input.find('\f'));
  input.remove_prefix(std::min(input.size(), part.size() + 1));
  return part;
}

std::filesystem::path scratch_file(const std::string& name, std::string_view bytes) {
  static const test::TemporaryFolder folder;
  std::filesystem::path path = folder.path() / name;
  std::filesystem::remove(path);  // ext4 writes a file to disk if it is truncated and rewritten
  std::ofstream file(path, std::ios::binary);
  file << bytes << std::flush;
  require(file.good(), "a temporary file can be written");
  return path;
}

void touch(const void* byte) {
  [[maybe_unused]] const char value = *static_cast<const volatile char*>(byte);
}

}  // namespace oasis::fuzz

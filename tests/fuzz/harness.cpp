#include "harness.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <system_error>

namespace oasis::fuzz {
namespace {

class ScratchFolder {
 public:
  ScratchFolder() {
    std::string name = std::filesystem::temp_directory_path() / "oasis-fuzz-XXXXXX";
    require(::mkdtemp(name.data()) != nullptr, "a temporary folder can be created");
    path_ = name;
  }
  ~ScratchFolder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;

  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

}  // namespace

void require(bool holds, const char* property) {
  if (!holds) throw std::logic_error(std::string("violated: ") + property);
}

std::string_view next_part(std::string_view& input) {
  const std::string_view part = input.substr(0, input.find('\f'));
  input.remove_prefix(std::min(input.size(), part.size() + 1));
  return part;
}

std::filesystem::path scratch_file(const std::string& name, std::string_view bytes) {
  static const ScratchFolder folder;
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

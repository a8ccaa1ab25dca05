#include "core/files/file_hash.h"

#include <fmt/format.h>

#include <fstream>
#include <functional>
#include <system_error>
#include <vector>

#include "core/files/model_writing.h"
#include "core/files/special_file.h"
#include "oasis/core/error.h"

namespace oasis {

std::string file_hash(const std::filesystem::path& path,
                      const std::function<void(std::size_t)>& poll) {
  refuse_special_file(path);
  if (std::string known = ModelWriting::known_hash(path); !known.empty()) return known;
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: cannot be opened", path.string()));
  }
  std::error_code unknown;
  const std::uintmax_t size = std::filesystem::file_size(path, unknown);
  ModelWriting::Pass hash(ModelWriting::Pass::Kind::read, path, unknown ? 0 : size);
  std::vector<char> buffer(1 << 20);
  while (file.read(buffer.data(), static_cast<std::streamsize>(buffer.size())), file.gcount() > 0) {
    hash.add(buffer.data(), static_cast<std::size_t>(file.gcount()));
    if (poll) poll(static_cast<std::size_t>(file.gcount()));
  }
  if (file.bad()) {
    throw Error(ExitCode::unreadable_input, fmt::format("{}: cannot be read", path.string()));
  }
  return hash.finish();
}

std::size_t hash_text(const std::string& text) { return std::hash<std::string>()(text); }

}  // namespace oasis

#include "media/stream_address.h"

namespace oasis::media {
namespace fs = std::filesystem;

std::string stream_address(const std::string& name) {
  if (name == "-") return "pipe:0";
  std::error_code error;
  return fs::exists(name, error) ? file_address(name) : name;
}

// The "./" prefix keeps FFmpeg from parsing "a:b" as a URL, since protocol names have no slash.
std::string file_address(const fs::path& path) {
  return path.is_relative() ? "./" + path.string() : path.string();
}

bool is_pipe(const fs::path& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  return path == "-" || fs::is_fifo(status) || fs::is_socket(status);
}

}  // namespace oasis::media

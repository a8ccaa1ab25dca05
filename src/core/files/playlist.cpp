#include "core/files/playlist.h"

#include <fstream>
#include <regex>
#include <string>
#include <system_error>

namespace oasis {

bool is_playlist(const std::filesystem::path& path) {
  if (std::error_code error; !std::filesystem::is_regular_file(path, error)) return false;
  static const std::regex script(R"(\.(avs|vpy))", std::regex::icase);
  // Matches the first bytes of an HLS playlist, an FFmpeg concat list, an SDP file, or XML (DASH
  // and IMF), after an optional byte order mark.
  static const std::regex signature("^(\xEF\xBB\xBF)?\\s*(#EXTM3U|ffconcat |v=0\\s|<[-?!:\\w]{3})");
  std::string head(256, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), std::ssize(head));
  return std::regex_match(path.extension().string(), script) ||
         std::regex_search(head, signature, std::regex_constants::match_continuous);
}

}  // namespace oasis

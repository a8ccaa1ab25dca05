#include "checkpoint/strict_json.h"

#include "core/files/json_file.h"

namespace oasis::checkpoint {

nlohmann::json parse_strict_json(std::string_view text, const std::string& where) {
  // This also refuses a byte order mark, which the parser lets pass.
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos || text[first] != '{') {
    throw unreadable(where, "is not one JSON object");
  }
  return parse_json(text, where, {limits::kModelJsonBytes, limits::kModelJsonValues});
}

}  // namespace oasis::checkpoint

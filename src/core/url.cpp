#include "core/url.h"

#include <cstddef>
#include <string_view>

namespace oasis {
namespace {

/// Returns the length of the password at the start of `text`, which follows the first colon after
/// a URL's scheme. Returns 0 if that colon precedes a port instead.
std::size_t password_length(std::string_view text) {
  constexpr std::size_t kNone = std::string_view::npos;
  // A URL ends at the latest with its line or its JSON string.
  for (const char* end : {"\n", "\",", "\":", "\"}", "\"]"}) text = text.substr(0, text.find(end));
  // Like FFmpeg, take the last @ before the path.
  const std::string_view before_path = text.substr(0, text.find_first_of("/?#"));
  if (const std::size_t sign = before_path.rfind('@'); sign != kNone) return sign;
  // A password with an unescaped /, ? or # makes the URL invalid, but the error still quotes it.
  const bool is_port = !before_path.empty() && before_path.find_first_not_of("0123456789") == kNone;
  const std::size_t sign = text.substr(0, text.find(' ')).find('@');
  return is_port || sign == kNone ? 0 : sign;
}

}  // namespace

bool is_url(const std::string& name) { return name.find("://") < name.find('/'); }

std::string without_passwords(std::string text) {
  // A URL that was normalised as a path has only one slash after its scheme.
  for (std::size_t at = text.find(":/"); at != std::string::npos; at = text.find(":/", at + 1)) {
    const std::size_t colon = text.find_first_of(":/?#[\" \n", text.find_first_not_of('/', at + 1));
    if (colon == std::string::npos || text[colon] != ':') continue;
    const std::size_t length = password_length(std::string_view(text).substr(colon + 1));
    if (length > 0) text.replace(colon + 1, length, "PASSWORD");
  }
  return text;
}

}  // namespace oasis

#include "core/url.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "core/files/sha256.h"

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

std::string without_queries(const std::string& text) {
  std::string shown;
  std::size_t copied = 0;
  for (std::size_t at = text.find(":/"); at != std::string::npos; at = text.find(":/", at)) {
    const std::size_t start = at;
    at = std::min(text.find_first_of(" \t\r\n\"'\\", start), text.size());
    std::string_view url = std::string_view(text).substr(start, at - start);
    url = url.substr(0, url.find_last_not_of(":;,.)") + 1);  // The sentence's punctuation stays.
    const std::size_t mark = url.find('?');
    if (mark == std::string_view::npos || mark + 1 == url.size()) continue;
    shown.append(text, copied, start + mark - copied).append("?QUERY");
    copied = start + url.size();
  }
  return shown.append(text, copied);
}

}  // namespace

bool is_url(const std::string& name) { return name.find("://") < name.find('/'); }

std::string without_secrets(std::string text) {
  return without_queries(without_passwords(std::move(text)));
}

std::string comparable_without_secrets(std::string text) {
  text = without_passwords(std::move(text));
  const std::string shown = without_queries(text);
  return shown == text ? text : shown + " " + Sha256().add(text).finish();
}

}  // namespace oasis

// Writes the message of an error in YAML, with a quotation of the line that it is in.
#include <fmt/format.h>
#include <iconv.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "config/yaml_tree.h"
#include "core/files/input_limits.h"
#include "core/url.h"
#include "oasis/core/error.h"

namespace oasis::config {
namespace {

/// Returns a document as the parser counts its lines and columns: in UTF-8, without a leading BOM.
std::string as_parsed(std::string text) {
  const bool is_big_endian = text.starts_with("\xFE\xFF") || text.starts_with('\0');
  if (is_big_endian || text.starts_with("\xFF\xFE") || text.find('\0') == 1) {
    iconv_t converter = ::iconv_open("UTF-8", is_big_endian ? "UTF-16BE" : "UTF-16LE");
    if (reinterpret_cast<std::intptr_t>(converter) == -1) return {};
    std::string converted(2 * text.size(), '\0');
    char *from = text.data(), *to = converted.data();
    std::size_t unread = text.size(), room = converted.size();
    ::iconv(converter, &from, &unread, &to, &room);
    ::iconv_close(converter);
    text = converted.substr(0, converted.size() - room);
  }
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

/// Returns line `number`, counted from 1, without its line end. It is empty beyond the last line.
std::string_view line_of(std::string_view text, int number) {
  for (; number > 1 && !text.empty(); --number) {
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  }
  text = text.substr(0, text.find('\n'));
  return text.substr(0, text.size() - (text.ends_with('\r') ? 1 : 0));
}

/// Returns about `size` bytes of `text` around the byte `middle`, with "..." where it was cut. No
/// UTF-8 character is split.
std::string excerpt(std::string_view text, std::size_t middle, std::size_t size) {
  if (text.size() <= size) return std::string(text);
  const auto character_start = [&](std::size_t at) {
    for (int i = 0; i < 3 && at > 0 && at < text.size() && (text[at] & 0xC0) == 0x80; ++i) --at;
    return at;
  };
  const std::size_t start = std::min(middle - std::min(middle, size / 2), text.size() - size);
  const std::size_t begin = character_start(start), end = character_start(start + size);
  return fmt::format("{}{}{}", begin > 0 ? "..." : "", text.substr(begin, end - begin),
                     end < text.size() ? "..." : "");
}

/// Returns the part of a line around `column`, without the passwords and queries of URLs.
std::string shown_part(std::string_view line, std::size_t column) {
  constexpr std::size_t kShownBytes = 160;
  // Replace secrets before shortening the line, because a truncated URL may not be recognised.
  // Searching a huge line is slow, so search only `kNameBytes` on each side of `column`.
  const std::size_t skipped = std::min(column - std::min(column, limits::kNameBytes), line.size());
  const std::string near(line.substr(skipped, 2 * limits::kNameBytes));
  const std::size_t middle = without_secrets(near.substr(0, column - skipped)).size();
  return excerpt(without_secrets(near), middle, kShownBytes);
}

/// Whether `line` may hold a URL with escapes, or continue one, so that its secrets would be
/// missed.
bool may_hide_url(std::string_view previous, std::string_view line) {
  const auto has = [line](const char* text) { return line.find(text) != std::string_view::npos; };
  return previous.ends_with('\\') || has(":\\/") || (has("://") && has("\\"));
}

/// Escapes invisible characters and invalid UTF-8, as in \t, \xa0 and \u200b. Quotation marks,
/// backslashes and line ends stay as they are.
std::string with_escapes(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const std::size_t size = std::min(text.find_first_of("\"\\\n"), text.size());
    const std::string quoted = fmt::format("{:?}", text.substr(0, size));
    shown.append(quoted, 1, quoted.size() - 2).append(text.substr(size, 1));
    text.remove_prefix(std::min(size + 1, text.size()));
  }
  return shown;
}

}  // namespace

void YamlOrigin::fail(const std::string& message) const {
  const std::string position = line > 0 ? fmt::format("{}:{}", *source, line) : *source;
  std::string text = without_secrets(fmt::format("{}: {}", position, message));
  if (line > 0 && document) {
    const std::string parsed = as_parsed(*document);
    const std::string_view whole = line_of(parsed, line);
    const bool is_safe = !may_hide_url(line > 1 ? line_of(parsed, line - 1) : "", whole);
    const std::string shown = is_safe ? shown_part(whole, static_cast<std::size_t>(column)) : "";
    if (!shown.empty()) text += fmt::format(" (line {} reads \"{}\")", line, shown);
  }
  throw Error(ExitCode::usage, with_escapes(text));
}

}  // namespace oasis::config

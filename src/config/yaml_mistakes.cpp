#include "config/yaml_mistakes.h"

#include <sstream>

namespace oasis::config {
namespace {

/// Returns a message about the mistake in `line`, or an empty string if none is found.
std::string mistake_in_line(std::string_view line) {
  const std::size_t indent = line.find_first_not_of(" \t");
  if (line.substr(0, indent).find('\t') != std::string_view::npos) {
    return "the line is indented with a tab; use spaces";
  }
  if (indent == std::string_view::npos || line[indent] == '#') return "";
  line.remove_prefix(indent);
  if (line.starts_with("```")) return "the line is a Markdown fence, not YAML; remove it";
  const std::size_t end = line.find_last_not_of(" \r", line.find(" #"));
  return has_misplaced_no_break_space(line.substr(0, end + 1)) ? kNoBreakSpaceMistake : "";
}

}  // namespace

bool has_misplaced_no_break_space(std::string_view text) {
  // U+00A0, U+2007 and U+202F in UTF-8
  for (const std::string_view space : {"\xC2\xA0", "\xE2\x80\x87", "\xE2\x80\xAF"}) {
    for (auto at = text.find(space); at != std::string_view::npos; at = text.find(space, at + 1)) {
      const std::string_view before = text.substr(0, at), after = text.substr(at + space.size());
      if (before.empty() || before == "-" || before.ends_with(':') || before.ends_with(": ") ||
          after.empty() || after.starts_with('#')) {
        return true;
      }
    }
  }
  return false;
}

YamlMistake explain_syntax_error(const std::string& text, const YamlMistake& reported) {
  // Report the first mistake on or after the parser's line, or else the last one before it.
  YamlMistake cause = reported;
  std::istringstream lines(text);
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const std::string mistake = mistake_in_line(line);
    if (mistake.empty()) continue;
    cause = {number, mistake};
    if (number >= reported.line) break;
  }
  return cause;
}

}  // namespace oasis::config

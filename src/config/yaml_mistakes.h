#pragma once

#include <string>
#include <string_view>

/// Mistakes that editors and web pages put into YAML, and that the parser's messages do not name.
namespace oasis::config {

struct YamlMistake {
  int line = 0;  ///< counted from 1
  std::string message;
};

constexpr const char* kNoBreakSpaceMistake =
    "the line has a no-break space (U+00A0 or the like); replace it with an ordinary space";

/// Whether unquoted text has a no-break space where YAML needs an ordinary one: at either end,
/// after a colon or a leading dash, or before a comment.
bool has_misplaced_no_break_space(std::string_view text);

/// Returns the likely cause of the error that the parser `reported` in `text`: a tab used for
/// indentation, a no-break space or a Markdown fence. Returns `reported` if none is found.
YamlMistake explain_syntax_error(const std::string& text, const YamlMistake& reported);

}  // namespace oasis::config

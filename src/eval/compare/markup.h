#pragma once

#include <string>
#include <string_view>

// Keeps a user's text as text in the files that go into a paper.
namespace oasis::eval {

/// Replaces line breaks and other control characters by spaces.
std::string single_line(std::string_view text);

std::string markdown_text(std::string_view text);

/// Greek letters and the signs ±, †, ↑ and ↓ become macros, since pdflatex does not know them all.
std::string latex_text(std::string_view text);

/// Begins a LaTeX box that shrinks its content to the line's width if it is wider. A closing brace
/// ends it. It needs the package graphicx.
inline constexpr const char* kLatexShrink =
    R"(\resizebox{\ifdim\width>\linewidth\linewidth\else\width\fi}{!}{)";

}  // namespace oasis::eval

#include "eval/compare/markup.h"

#include <algorithm>
#include <span>
#include <utility>

namespace oasis::eval {
namespace {

using Escape = std::pair<std::string_view, std::string_view>;

// clang-format off
constexpr Escape kLatexEscapes[] = {
    {"\\", R"(\textbackslash{})"}, {"~", R"(\textasciitilde{})"}, {"^", R"(\textasciicircum{})"},
    {"<", R"(\textless{})"}, {">", R"(\textgreater{})"}, {"|", R"(\textbar{})"}, {"--", "-{}-{}"},
    // These would be read as arguments of the preceding \\ or rule.
    {"[", "{[}"}, {"*", "{*}"},
    {"±", R"($\pm$)"}, {"†", R"($^\dagger$)"}, {"↑", R"($\uparrow$)"}, {"↓", R"($\downarrow$)"},
    {"α", R"($\alpha$)"}, {"β", R"($\beta$)"}, {"γ", R"($\gamma$)"}, {"δ", R"($\delta$)"},
    {"ε", R"($\varepsilon$)"}, {"ϵ", R"($\epsilon$)"}, {"ζ", R"($\zeta$)"}, {"η", R"($\eta$)"},
    {"θ", R"($\theta$)"}, {"ϑ", R"($\vartheta$)"}, {"ι", R"($\iota$)"}, {"κ", R"($\kappa$)"},
    {"λ", R"($\lambda$)"}, {"μ", R"($\mu$)"}, {"ν", R"($\nu$)"}, {"ξ", R"($\xi$)"},
    {"π", R"($\pi$)"}, {"ϖ", R"($\varpi$)"}, {"ρ", R"($\rho$)"}, {"ϱ", R"($\varrho$)"},
    {"σ", R"($\sigma$)"}, {"ς", R"($\varsigma$)"}, {"τ", R"($\tau$)"}, {"υ", R"($\upsilon$)"},
    {"φ", R"($\varphi$)"}, {"ϕ", R"($\phi$)"}, {"χ", R"($\chi$)"}, {"ψ", R"($\psi$)"},
    {"ω", R"($\omega$)"}, {"Γ", R"($\Gamma$)"}, {"Δ", R"($\Delta$)"}, {"Θ", R"($\Theta$)"},
    {"Λ", R"($\Lambda$)"}, {"Ξ", R"($\Xi$)"}, {"Π", R"($\Pi$)"}, {"Σ", R"($\Sigma$)"},
    {"Υ", R"($\Upsilon$)"}, {"Φ", R"($\Phi$)"}, {"Ψ", R"($\Psi$)"}, {"Ω", R"($\Omega$)"},
    // Keyboards give the micro and increment signs for mu and Delta.
    {"\u00b5", R"($\mu$)"}, {"\u2206", R"($\Delta$)"},
    // LaTeX has no macros for the Greek letters that look like Latin ones.
    {"ο", "$o$"}, {"Α", "A"}, {"Β", "B"}, {"Ε", "E"}, {"Ζ", "Z"}, {"Η", "H"}, {"Ι", "I"},
    {"Κ", "K"}, {"Μ", "M"}, {"Ν", "N"}, {"Ο", "O"}, {"Ρ", "P"}, {"Τ", "T"}, {"Χ", "X"}};
// clang-format on

/// Applies `escapes`, and puts a backslash before each of the `special` characters.
std::string escape_markup(std::string_view text, std::span<const Escape> escapes,
                          std::string_view special) {
  std::string escaped;
  while (!text.empty()) {
    const auto found = std::ranges::find_if(
        escapes, [&](const Escape& known) { return text.starts_with(known.first); });
    if (found != escapes.end()) {
      escaped += found->second;
      text.remove_prefix(found->first.size());
      continue;
    }
    if (special.find(text[0]) != std::string_view::npos) escaped += '\\';
    escaped += static_cast<unsigned char>(text[0]) < ' ' ? ' ' : text[0];
    text.remove_prefix(1);
  }
  return escaped;
}

}  // namespace

std::string single_line(std::string_view text) { return escape_markup(text, {}, ""); }

std::string markdown_text(std::string_view text) {
  return escape_markup(text, {}, R"(\`*_[]<>|&~$#)");
}

std::string latex_text(std::string_view text) {
  return escape_markup(text, kLatexEscapes, "{}$&#_%");
}

}  // namespace oasis::eval

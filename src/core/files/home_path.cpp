#include "core/files/home_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <regex>

#include "oasis/core/error.h"

namespace oasis {

std::filesystem::path path_from(const std::string& text) {
  if (text != "~" && !text.starts_with("~/")) return text;
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0') {
    throw Error(
        ExitCode::usage,
        fmt::format("{}: HOME is not set, so ~ cannot be expanded; use the full path", text));
  }
  return std::filesystem::path(home) / text.substr(std::min<std::size_t>(text.size(), 2));
}

std::string with_tilde(std::string text) {
  const char* home = std::getenv("HOME");
  if (home == nullptr) return text;
  static const std::regex special(R"([\\^$.|?*+()[\]{}])");
  std::error_code error;
  for (const auto& folder :
       {std::filesystem::path(home), std::filesystem::canonical(home, error)}) {
    const std::filesystem::path plain = (folder / "").parent_path();
    if (!plain.is_absolute() || !plain.has_relative_path()) continue;
    const std::string name = std::regex_replace(plain.string(), special, R"(\$&)");
    const std::regex whole_name(fmt::format(R"((^|[^\w./~-]){}(?!\.?[\w-]))", name));
    text = std::regex_replace(text, whole_name, "$1~");
  }
  return text;
}

std::string as_typed(const std::filesystem::path& path) {
  static const std::regex plain("[A-Za-z0-9_./+:,@%=-]+");
  static const std::regex quote("'");
  std::string text = path.string();
  if (std::regex_match(text, plain)) return text;
  return fmt::format("'{}'", std::regex_replace(text, quote, R"('\'')"));
}

}  // namespace oasis

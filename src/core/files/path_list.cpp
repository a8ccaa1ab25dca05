#include "core/files/path_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <sstream>
#include <system_error>

#include "core/files/home_path.h"
#include "core/files/input_limits.h"
#include "core/files/read_file.h"
#include "core/url.h"
#include "oasis/core/error.h"

namespace oasis {
namespace {

namespace fs = std::filesystem;

constexpr const char* kBlanks = " \t\r\f\v";

std::string trimmed(const std::string& text) {
  const auto begin = text.find_first_not_of(kBlanks);
  if (begin == std::string::npos) return "";
  return text.substr(begin, text.find_last_not_of(kBlanks) + 1 - begin);
}

std::string text_of(const fs::path& list) {
  std::string text = read_bounded_file(list, limits::kPathListBytes, "list");
  if (text.find('\0') != std::string::npos) {  // as in UTF-16 and in binary files
    throw Error(ExitCode::unreadable_input,
                fmt::format("{}: this is not UTF-8 text with one path per line", list.string()));
  }
  return text.starts_with("\xef\xbb\xbf") ? text.substr(3) : text;
}

// If the line is one quoted string, optionally followed by a '#' comment, returns the text between
// the quotes.
std::optional<std::string> unquoted(const std::string& line) {
  if (line.front() != '"' && line.front() != '\'') return std::nullopt;
  const auto end = line.find(line.front(), 1);
  if (end == std::string::npos) return std::nullopt;
  const std::string rest = trimmed(line.substr(end + 1));
  if (!rest.empty() && rest.front() != '#') return std::nullopt;
  return line.substr(1, end - 1);
}

// Strips a '#' comment from a line that holds a path. File names may contain '#', so this cuts as
// little as needed to get an existing path. If no cut gives one, it returns the whole line, or ""
// if the line begins with '#'.
std::string without_comment(const std::string& line, const fs::path& folder) {
  if (line.find('#') == std::string::npos) return line;
  std::error_code error;
  for (auto end = line.size(); end != 0 && end != std::string::npos;
       end = line.rfind('#', end - 1)) {
    const std::string name = trimmed(line.substr(0, end));
    if (fs::exists(folder / path_from(name), error)) return name;
  }
  return line.front() == '#' ? "" : line;
}

}  // namespace

bool is_path_list(const fs::path& file) {
  std::string extension = file.extension().string();
  std::transform(extension.begin(), extension.end(), extension.begin(),
                 [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
  return extension == ".txt" || extension == ".lst" || extension == ".list" || extension == ".csv";
}

std::vector<ListedPath> read_path_list(const fs::path& list) {
  const fs::path folder = list.parent_path();
  std::vector<ListedPath> files;
  std::istringstream lines(text_of(list));
  std::size_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    line = trimmed(line);
    if (line.empty()) continue;
    if (line.size() > limits::kNameBytes) {
      throw Error(
          ExitCode::unreadable_input,
          fmt::format("{}: a line is longer than the limit of {} bytes; put one path on each line",
                      list.string(), limits::kNameBytes));
    }
    const std::string name = unquoted(line).value_or(without_comment(line, folder));
    if (const std::string shown = without_secrets(name); shown != name) {
      // The entry would become a clip's name, which caches, reports and file names repeat.
      throw Error(
          ExitCode::unreadable_input,
          fmt::format("{}, line {}: {} is a URL with a password or a query; list a downloaded file",
                      list.string(), number, shown));
    }
    if (!name.empty()) files.push_back({name, folder / path_from(name), number});
  }
  return files;
}

}  // namespace oasis

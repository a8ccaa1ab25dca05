#pragma once

#include <algorithm>
#include <cctype>
#include <string>

namespace oasis::config {

/// Converts ASCII letters to lower case. Keywords in a configuration are compared in lower case, so
/// `REFUSE` means `refuse`.
inline std::string small_letters(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(),
                 [](unsigned char letter) { return static_cast<char>(std::tolower(letter)); });
  return text;
}

}  // namespace oasis::config

#pragma once

#include <string>

namespace oasis {

/// Whether an input's name is a URL, such as "https://host/a.mp4?b", rather than a path.
bool is_url(const std::string& name);

/// Returns plain text or JSON with the password of each URL replaced by the word PASSWORD, as in
/// "https://alice:PASSWORD@host/a.mp4".
std::string without_passwords(std::string text);

}  // namespace oasis

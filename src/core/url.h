#pragma once

#include <string>

namespace oasis {

/// Whether an input's name is a URL, such as "https://host/a.mp4?b", rather than a path.
bool is_url(const std::string& name);

/// Returns plain text or JSON with the password and the query of each URL replaced, as in
/// "https://alice:PASSWORD@host/a.mp4?QUERY". The query of a signed URL holds its access token.
std::string without_secrets(std::string text);

/// Like `without_secrets`, but appends a hash if a query was replaced, so that the stored form of
/// "https://host/video?id=1" differs from that of "https://host/video?id=2". Applying it to its own
/// result changes nothing.
std::string comparable_without_secrets(std::string text);

}  // namespace oasis

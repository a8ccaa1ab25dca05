#pragma once

#include <string>

namespace oasis {

/// Makes a file name, or a text that contains one, safe to store in JSON, which requires UTF-8.
/// Valid UTF-8 is returned unchanged. Otherwise each byte above 127 becomes `%XX`, so that
/// different names stay different.
std::string utf8_name(const std::string& name);

}  // namespace oasis

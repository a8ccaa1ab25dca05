#pragma once

#include <string>

namespace oasis {

/// Returns a text with file names in a form that JSON can store. Valid UTF-8 is unchanged. In other
/// text, each byte above 127 becomes `%XX`, so that different names stay different.
std::string utf8_name(const std::string& name);

}  // namespace oasis

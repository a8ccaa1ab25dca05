#pragma once

#include <string>

namespace oasis::eval {

/// A protocol line, deviation or metric definition in the wording that tables and HTML reports use.
/// The stored wording cannot change: it is part of the JSON format and of the clip cache's keys,
/// and `--compare` uses it to tell whether two results have the same protocol.
std::string display_text(std::string stored);

/// Returns `text` if it is valid UTF-8, and otherwise writes its non-ASCII bytes as `\xNN`. Unlike
/// replacement characters, this keeps different names apart in a results file.
std::string escape_unless_utf8(const std::string& text);

}  // namespace oasis::eval

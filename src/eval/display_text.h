#pragma once

#include <string>

namespace oasis::eval {

/// A protocol line, deviation or metric definition in the wording that tables and HTML reports use.
/// The stored wording cannot change: it is part of the JSON format and of the clip cache's keys,
/// and `--compare` uses it to tell whether two results have the same protocol.
std::string display_text(std::string stored);

}  // namespace oasis::eval

#pragma once

#include <string>

namespace oasis {

/// Seconds of what people write for a time that something may take: "10h", "1h30m", "90 minutes",
/// "2 days", "1:30:00". `option` is named in errors, `oasis::Error` (usage).
double parse_duration(const std::string& option, const std::string& text);

/// 75 -> "1:15", 3675 -> "1:01:15"; from 48 hours on, "19 days".
std::string format_duration(double seconds);

}  // namespace oasis

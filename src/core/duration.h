#pragma once

#include <string>

namespace oasis {

/// Parses a duration such as "10h", "1h30m", "90 minutes", "2 days" or "1:30:00" into seconds.
/// Throws `oasis::Error` (usage), naming `option`, if `text` is not a positive duration.
double parse_duration(const std::string& option, const std::string& text);

/// 75 -> "1:15", 3675 -> "1:01:15"; from 48 hours on, "19 days".
std::string format_duration(double seconds);

}  // namespace oasis

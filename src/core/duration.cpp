#include "core/duration.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <regex>

#include "oasis/core/error.h"

namespace oasis {
namespace {

constexpr std::array<double, 4> kUnitSeconds = {86400, 3600, 60, 1};

}  // namespace

double parse_duration(const std::string& option, const std::string& text) {
  const std::string number = R"(\s*(?:(\d{1,9}(?:\.\d{0,9})?)\s*)";  // the number before each unit
  static const std::regex words(number + "d(?:ays?)?)?" + number + "h(?:(?:ou)?rs?)?)?" + number +
                                    "m(?:in(?:ute)?s?)?)?" + number + R"(s(?:ec(?:ond)?s?)?)?\s*)",
                                std::regex::icase);
  static const std::regex clock(R"((?:(\d{1,9})-)?(\d{1,9}):(\d\d):(\d\d))");
  std::smatch parts;
  double seconds = 0;
  if (std::regex_match(text, parts, words) || std::regex_match(text, parts, clock)) {
    for (std::size_t i = 0; i < kUnitSeconds.size(); ++i) {
      seconds += kUnitSeconds[i] * std::atof(parts[i + 1].str().c_str());
    }
  }
  if (seconds > 0) return seconds;
  throw Error(
      ExitCode::usage,
      fmt::format("{}: \"{}\" is not a duration: write it as 10h, 1h30m or 90min", option, text));
}

std::string format_duration(double seconds) {
  if (seconds >= 2 * kUnitSeconds.front())
    return fmt::format("{:.0f} days", seconds / kUnitSeconds.front());
  const auto whole = static_cast<std::int64_t>(std::llround(std::max(0.0, seconds)));
  const auto hours = whole / 3600;
  const auto minutes = whole / 60 % 60;
  return hours > 0 ? fmt::format("{}:{:02}:{:02}", hours, minutes, whole % 60)
                   : fmt::format("{}:{:02}", minutes, whole % 60);
}

}  // namespace oasis

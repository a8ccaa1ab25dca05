#include "core/progress_row.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/terminal.h"

namespace oasis {
namespace {

std::string after_comma(const std::string& field) { return field.empty() ? "" : ", " + field; }

std::string percent_of(const std::optional<double>& fraction) {
  return fraction ? fmt::format(" ({:.0f}%)", 100 * *fraction) : "";
}

std::string bar_of(double fraction, std::size_t cells) {
  const auto full = static_cast<std::size_t>(fraction * static_cast<double>(cells));
  return fmt::format("[{:-<{}}] ", std::string(full, '#'), cells);
}

}  // namespace

std::string ProgressRow::whole() const {
  return fmt::format("{}: {} {}{}{}{}{}{}", task, count, unit, percent_of(fraction),
                     after_comma(speed), after_comma(time), after_comma(values.all),
                     after_comma(stage));
}

std::string ProgressRow::fit(std::size_t max_columns) const {
  std::size_t used = terminal::columns(count);
  if (used > max_columns) return {};
  // Fields claim their room in order of importance. One that does not fit is left out whole.
  const auto claim = [&](const std::string& field) {
    const std::size_t columns = terminal::columns(field);
    if (used + columns > max_columns) return std::string();
    used += columns;
    return terminal::shorten(field, columns);
  };
  const std::string shown_stage = claim(after_comma(stage));
  const std::string shown_task = claim(terminal::shorten(task, max_columns / 2) + ": ");
  const std::string shown_time = claim(after_comma(time));
  std::string shown_values;
  for (const std::string& value : values.major) shown_values += claim(after_comma(value));
  const std::string shown_unit = claim(" " + unit);
  const std::size_t cells = std::clamp<std::size_t>(max_columns / 8, 10, 30);
  const std::string bar = fraction ? claim(bar_of(*fraction, cells)) : "";
  const std::string shown_speed = claim(after_comma(speed));
  const std::string percent = claim(percent_of(fraction));
  for (const std::string& value : values.minor) shown_values += claim(after_comma(value));
  return shown_task + bar + count + shown_unit + percent + shown_speed + shown_time + shown_values +
         shown_stage;
}

bool ProgressHistory::take_line(double seconds, std::int64_t done) {
  const bool has_advanced = seconds_ == 0 ? done > done_ : 100 * (done - done_) >= total_;
  if (seconds - seconds_ < 60 || !has_advanced) return false;
  done_ = done;
  seconds_ = seconds;
  return true;
}

}  // namespace oasis

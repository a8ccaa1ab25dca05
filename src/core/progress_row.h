#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace oasis {

/// What a task says about itself, besides how far it is.
struct ProgressValues {
  std::string all = {};  ///< all values, as one text for a pipe or a permanent line
  /// The values for a terminal's row, in order of importance. `major` ones outrank the bar and the
  /// speed, and `minor` ones fill the remaining room.
  std::vector<std::string> major = {}, minor = {};
};

/// The state of a task in words. Any field but `count` may be empty.
struct ProgressRow {
  std::string task = {}, count = {}, unit = {}, speed = {}, time = {}, stage = {};
  std::optional<double> fraction = {};  ///< from 0 to 1
  ProgressValues values = {};

  /// Returns everything, for a pipe or a permanent line.
  std::string whole() const;
  /// Returns the most important fields that fit in `max_columns`, with a bar if there is room.
  std::string fit(std::size_t max_columns) const;
};

/// Decides when a long task leaves a permanent line on a terminal: after the first minute, and then
/// whenever a minute has passed and another hundredth of the work is done.
class ProgressHistory {
 public:
  ProgressHistory(std::int64_t done, std::int64_t total) : done_(done), total_(total) {}

  /// Returns whether a line is due at `seconds` since the start, and if so counts it as written.
  bool take_line(double seconds, std::int64_t done);

 private:
  std::int64_t done_;  ///< at the last line
  std::int64_t total_;
  double seconds_ = 0;  ///< at the last line
};

}  // namespace oasis

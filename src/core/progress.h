#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "core/progress_row.h"
#include "core/recent_speed.h"

namespace oasis {

/// How progress is written. The last two are for programs: a line of JSON each time, or of Open Job
/// Description (`openjd_progress: 42.0`).
enum class ProgressFormat { text, json, openjd };

/// Progress of long work on standard error: one line redrawn on a terminal, otherwise a line every
/// two seconds, and fewer when the work lasts long. Says units done, speed and the time still to
/// go. Between two updates it goes on by the steps that networks count (core/work_step.h). Before
/// the first, it names the model's stage (core/work_stage.h).
class Progress {
 public:
  /// `what`: "upscaling"; `unit`: "frames"; `total` 0: not known (no percentage, no time to go).
  /// `done_before`: of an earlier run; they do not count for the speed.
  Progress(std::string what, std::string unit, std::int64_t total, std::int64_t done_before = 0);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  /// `done` units of the total are finished.
  void update(std::int64_t done);
  /// What stands at the line's end from now on: "loss 0.01".
  void note(std::string text);
  /// Like `note`, for more values than fit in a row. On a terminal, the task then also leaves
  /// permanent lines with all of them (`ProgressHistory`).
  void report(ProgressValues values);
  /// While a task is paused, it draws nothing, and the time does not count for its speed.
  void set_paused(bool paused);
  /// Draws the last state and ends the line; later updates are ignored.
  void finish();
  /// Like `finish`, but work that was too short to be drawn prints nothing.
  void finish_if_shown();
  /// No output at all (`--quiet`), for every Progress made later.
  static void silence(bool quiet);
  /// The same for all of them.
  static void set_format(ProgressFormat format);

 private:
  void keep_drawing(const std::stop_token& stopped);
  double units_done() const;
  ProgressRow row(double done) const;
  std::string line_for_programs(double done) const;
  double units_to_show(bool last);
  void write_line(bool last);
  void draw_row(bool last);

  std::string what_;
  std::string unit_;
  std::int64_t total_;
  std::int64_t before_;
  std::int64_t done_;
  std::int64_t first_step_;  ///< of `work_steps`
  std::int64_t step_;        ///< at the last update
  double shown_ = 0;         ///< the highest estimate drawn so far
  RecentSpeed speed_{static_cast<double>(before_)};
  ProgressValues values_;
  std::optional<ProgressHistory> history_;
  std::optional<std::chrono::steady_clock::time_point> paused_since_;
  double paused_seconds_ = 0;
  bool was_shown_ = false;
  bool finished_ = false;
  std::chrono::steady_clock::time_point start_;
  std::chrono::steady_clock::time_point written_;  ///< of the last line
  std::mutex mutex_;  ///< of all that changes
  std::condition_variable_any ended_;
  std::jthread drawer_;  ///< the last member: it uses the others
};

}  // namespace oasis

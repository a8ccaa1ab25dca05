#include "core/progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <cmath>
#include <set>
#include <string_view>
#include <utility>

#include "core/clock.h"
#include "core/data_wait.h"
#include "core/duration.h"
#include "core/quiet_work.h"
#include "core/terminal.h"
#include "core/work_stage.h"
#include "core/work_step.h"

namespace oasis {
namespace {

std::atomic<bool> silenced{false};
std::atomic<ProgressFormat> format{ProgressFormat::text};

/// Seconds between two lines that are no terminal's: 2, and after minutes a fiftieth of the time.
double pause_after(double elapsed) {
  constexpr double shortest = 2, longest = 60, share = 0.02;
  return format == ProgressFormat::text ? std::clamp(share * elapsed, shortest, longest) : shortest;
}

/// Returns the terminal's width, or 0 if progress has no row.
std::size_t row_width() {
  return format == ProgressFormat::text ? terminal::width(terminal::Stream::err) : 0;
}

bool needs_lines() { return row_width() == 0 || terminal::has_log(); }

// The start times of the tasks that want the terminal's row. The innermost one gets it.
std::mutex claims_mutex;
std::set<std::chrono::steady_clock::time_point> row_claims;

bool claim_row(std::chrono::steady_clock::time_point start) {
  const std::lock_guard lock(claims_mutex);
  row_claims.insert(start);
  return start == *row_claims.rbegin();
}

void release_row(std::chrono::steady_clock::time_point start) {
  const std::lock_guard lock(claims_mutex);
  row_claims.erase(start);
}

}  // namespace

Progress::Progress(std::string what, std::string unit, std::int64_t total, std::int64_t done_before)
    : what_(std::move(what)),
      unit_(std::move(unit)),
      total_(total),
      before_(done_before),
      done_(done_before),
      first_step_(work_steps()),
      step_(first_step_),
      finished_(silenced || QuietWork::current() != nullptr),
      start_(std::chrono::steady_clock::now()),
      written_(start_) {
  if (!finished_) drawer_ = std::jthread([this](const std::stop_token& s) { keep_drawing(s); });
}

Progress::~Progress() {
  const std::lock_guard lock(mutex_);
  // Unfinished work leaves its row, which shows how far it came.
  if (!finished_ && was_shown_) draw_row(true);
  finished_ = true;
  release_row(start_);
}

void Progress::silence(bool quiet) { silenced = quiet; }

void Progress::set_format(ProgressFormat chosen) { format = chosen; }

void Progress::keep_drawing(const std::stop_token& stopped) {
  std::unique_lock lock(mutex_);
  while (!stopped.stop_requested() && !finished_) {
    const auto tick = std::chrono::steady_clock::now();
    ended_.wait_for(lock, stopped, std::chrono::milliseconds(200), [this] { return finished_; });
    if (paused_since_) continue;
    speed_.tick(seconds_since(tick), static_cast<double>(done_));
    const double elapsed = seconds_since(start_);
    if (finished_ || elapsed < 1) continue;
    if (needs_lines() && seconds_since(written_) >= pause_after(elapsed)) write_line(false);
    if (row_width() == 0) continue;
    if (history_ && history_->take_line(elapsed, done_)) {
      terminal::keep_progress(row(static_cast<double>(done_)).whole());
    }
    if (claim_row(start_)) draw_row(false);
  }
}

void Progress::update(std::int64_t done) {
  const std::lock_guard lock(mutex_);
  done_ = done;
  step_ = work_steps();
}

void Progress::note(std::string text) {
  const std::lock_guard lock(mutex_);
  values_ = {.all = text, .major = {std::move(text)}};
}

void Progress::report(ProgressValues values) {
  const std::lock_guard lock(mutex_);
  values_ = std::move(values);
  if (!history_) history_.emplace(before_, total_);
}

void Progress::set_paused(bool paused) {
  const std::lock_guard lock(mutex_);
  if (paused_since_) paused_seconds_ += seconds_since(*paused_since_);
  paused_since_ = paused ? std::optional(std::chrono::steady_clock::now()) : std::nullopt;
}

void Progress::finish() {
  const std::lock_guard lock(mutex_);
  if (finished_) return;
  step_ = work_steps();
  finished_ = true;
  if (needs_lines()) write_line(true);
  draw_row(true);
  release_row(start_);
  ended_.notify_all();
}

void Progress::finish_if_shown() {
  {
    const std::lock_guard lock(mutex_);
    finished_ |= !was_shown_;
  }
  finish();
}

/// Those done, and the part of the next ones that a network has behind it, if they take as many
/// steps as the ones before.
double Progress::units_done() const {
  const auto done = static_cast<double>(done_);
  const std::int64_t units = done_ - before_, steps = step_ - first_step_;
  if (units <= 0 || steps <= 0) return done;
  const double more =
      static_cast<double>((work_steps() - step_) * units) / static_cast<double>(steps);
  return total_ > 0 ? std::max(done, std::min(done + more, static_cast<double>(total_) - 1))
                    : done + more;
}

ProgressRow Progress::row(double done) const {
  const double elapsed = seconds_since(start_);
  const double working = elapsed - paused_seconds_;
  const double mean = working > 0 ? (done - static_cast<double>(before_)) / working : 0;
  const double rate = finished_ ? mean : speed_.rate(done);
  const auto whole = static_cast<std::int64_t>(done);
  ProgressRow row{.task = what_,
                  .count = fmt::format("{}/{}", whole, total_),
                  .unit = unit_,
                  .speed = fmt::format("{:.2f} {}/s", rate, unit_),
                  .time = format_duration(elapsed),
                  .values = values_};
  if (done_ == before_ && format == ProgressFormat::text) row.stage = WorkStage::describe();
  if (std::string wait = DataWait::describe(); !wait.empty()) row.stage = std::move(wait);
  if (total_ <= 0 || done_ > total_) {  // the total was an estimate
    row.count = std::to_string(whole);
  } else if (rate <= 0) {
    row.speed.clear();
    row.time = "running for " + row.time;
  } else {
    const double left = std::max(0.0, static_cast<double>(total_) - done);
    row.time = left == 0 ? "in " + row.time : "ETA " + format_duration(left / rate);
    row.fraction = std::clamp(done / static_cast<double>(total_), 0.0, 1.0);
  }
  return row;
}

std::string Progress::line_for_programs(double done) const {
  const double elapsed = seconds_since(start_);
  const double share = total_ > 0 ? std::min(1.0, done / static_cast<double>(total_)) : 0;
  if (format == ProgressFormat::openjd) {
    return fmt::format("openjd_progress: {:.1f}\nopenjd_status: {}", 100 * share,
                       row(done).whole());
  }
  return fmt::format(R"({{"progress":{:?},"unit":"{}","done":{:.1f},"total":{},"seconds":{:.1f}}})",
                     what_, unit_, done, total_ > 0 ? std::max(total_, done_) : total_, elapsed);
}

double Progress::units_to_show(bool last) {
  was_shown_ = true;
  shown_ = std::max(shown_, units_done());  // an update can reveal that the estimate was too high
  return last ? static_cast<double>(done_) : shown_;
}

void Progress::write_line(bool last) {
  written_ = std::chrono::steady_clock::now();
  const double done = units_to_show(last);
  const bool text = format == ProgressFormat::text;
  terminal::log_progress((text ? row(done).whole() : line_for_programs(done)) + "\n");
}

void Progress::draw_row(bool last) {
  const std::size_t width = row_width();
  if (width < 2) return;
  // The terminal echoes "^C" or "^Z" after the row, which must not wrap.
  const std::string text = row(units_to_show(last)).fit(width - 2);
  last ? terminal::keep_progress(text) : terminal::draw_progress(text);
}

}  // namespace oasis

#include "core/progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstdio>
#include <string_view>
#include <utility>

#include "core/clock.h"
#include "core/duration.h"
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

/// The name of a task or unit in `--progress json`, which stays as it was released.
std::string_view json_progress_name(std::string_view label) {
  if (label == "detecting scene cuts") return "looking for scene cuts";
  if (label == "selecting patches") return "looking for places";
  if (label == "running the teacher") return "teaching";
  return label == "patches" ? "places" : label;
}

/// Whether the task that began at `start` may draw. Of nested tasks, the innermost has the line.
bool take_terminal_line(std::chrono::steady_clock::time_point start) {
  static std::mutex mutex;
  static std::chrono::steady_clock::time_point owner, taken;
  const std::lock_guard lock(mutex);
  if (start < owner && seconds_since(taken) < 1) return false;
  owner = start;
  taken = std::chrono::steady_clock::now();
  return true;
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
      terminal_(format == ProgressFormat::text && isatty(STDERR_FILENO) == 1),
      finished_(silenced),
      start_(std::chrono::steady_clock::now()),
      drawn_(start_) {
  if (!finished_) drawer_ = std::jthread([this](const std::stop_token& s) { keep_drawing(s); });
}

Progress::~Progress() {
  const std::lock_guard lock(mutex_);
  if (!finished_ && terminal_ && drawn_ > start_) std::fputc('\n', stderr);
  finished_ = true;
}

void Progress::silence(bool quiet) { silenced = quiet; }

void Progress::set_format(ProgressFormat chosen) { format = chosen; }

void Progress::keep_drawing(const std::stop_token& stopped) {
  std::unique_lock lock(mutex_);
  while (!stopped.stop_requested() && !finished_) {
    const auto tick = std::chrono::steady_clock::now();
    ended_.wait_for(lock, stopped, std::chrono::milliseconds(200), [this] { return finished_; });
    speed_.tick(seconds_since(tick), static_cast<double>(done_));
    const double elapsed = seconds_since(start_);
    const double pause = terminal_ ? 0.2 : pause_after(elapsed);
    if (finished_ || elapsed < 1 || seconds_since(drawn_) < pause) continue;
    if (!terminal_ || take_terminal_line(start_)) draw(false);
  }
}

void Progress::update(std::int64_t done) {
  const std::lock_guard lock(mutex_);
  done_ = done;
  step_ = work_steps();
}

void Progress::note(std::string text) {
  const std::lock_guard lock(mutex_);
  note_ = std::move(text);
}

void Progress::finish() {
  const std::lock_guard lock(mutex_);
  if (finished_) return;
  step_ = work_steps();
  finished_ = true;
  draw(true);
  ended_.notify_all();
}

void Progress::finish_if_shown() {
  {
    const std::lock_guard lock(mutex_);
    finished_ |= drawn_ == start_;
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

std::string Progress::line(double done) const {
  const double elapsed = seconds_since(start_);
  const double mean = elapsed > 0 ? (done - static_cast<double>(before_)) / elapsed : 0;
  const double rate = finished_ ? mean : speed_.rate(done);
  const std::string speed = fmt::format("{:.2f} {}/s", rate, unit_);
  const std::string note = note_.empty() ? "" : ", " + note_;
  const auto whole = static_cast<std::int64_t>(done);
  if (total_ <= 0 || done_ > total_) {  // the total was an estimate
    return fmt::format("{}: {} {}, {}, {}{}", what_, whole, unit_, speed, format_duration(elapsed),
                       note);
  }
  if (rate <= 0) {
    return fmt::format("{}: {}/{} {}, running for {}{}", what_, whole, total_, unit_,
                       format_duration(elapsed), note);
  }
  const double left = std::max(0.0, static_cast<double>(total_) - done);
  const std::string rest =
      left == 0 ? "in " + format_duration(elapsed) : "ETA " + format_duration(left / rate);
  const double percent = std::min(100.0, 100.0 * done / static_cast<double>(total_));
  return fmt::format("{}: {}/{} {} ({:.0f}%), {}, {}{}", what_, whole, total_, unit_, percent,
                     speed, rest, note);
}

std::string Progress::line_for_programs(double done) const {
  const double elapsed = seconds_since(start_);
  const double share = total_ > 0 ? std::min(1.0, done / static_cast<double>(total_)) : 0;
  if (format == ProgressFormat::openjd) {
    return fmt::format("openjd_progress: {:.1f}\nopenjd_status: {}", 100 * share, line(done));
  }
  return fmt::format(R"({{"progress":{:?},"unit":"{}","done":{:.1f},"total":{},"seconds":{:.1f}}})",
                     json_progress_name(what_), json_progress_name(unit_), done,
                     total_ > 0 ? std::max(total_, done_) : total_, elapsed);
}

void Progress::draw(bool last) {
  drawn_ = std::chrono::steady_clock::now();
  shown_ = std::max(shown_, units_done());  // an update can reveal that the estimate was too high
  const double done = last ? static_cast<double>(done_) : shown_;
  if (terminal_) {
    std::fputs(fmt::format("\r\033[K{}{}", line(done), last ? "\n" : "").c_str(), stderr);
  } else {
    const bool text = format == ProgressFormat::text;
    std::fputs(fmt::format("{}\n", text ? line(done) : line_for_programs(done)).c_str(), stderr);
  }
  std::fflush(stderr);
}

}  // namespace oasis

#include "core/terminal.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <iterator>
#include <utility>

#include "core/background_job.h"
#include "core/files/home_path.h"
#include "core/url.h"

namespace oasis::terminal {
namespace {

std::atomic<int> stdout_error{0};
std::atomic<bool> hides_home{false};

constexpr std::pair<std::string_view, std::string_view> kLabelColours[] = {
    {"warning:", "\033[1;33m"}, {"error:", "\033[1;31m"}};

std::string_view variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

struct Character {
  std::string_view shown;
  std::size_t columns;
};

/// Removes the first character from `text`, which is read as UTF-8 in any locale.
Character take_character(std::string_view& text) {
  static auto* const utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  auto* const previous = ::uselocale(utf8);
  wchar_t wide = 0;
  std::mbstate_t state{};
  const std::size_t size = std::mbrtowc(&wide, text.data(), text.size(), &state);
  const bool is_valid = size > 0 && size <= text.size();
  const int columns = is_valid ? ::wcwidth(wide) : -1;
  ::uselocale(previous);
  const std::string_view bytes = text.substr(0, is_valid ? size : 1);
  text.remove_prefix(bytes.size());
  return columns < 0 ? Character{"?", 1} : Character{bytes, static_cast<std::size_t>(columns)};
}

std::string with_coloured_label(std::string_view line) {
  const std::size_t indent = std::min(line.find_first_not_of(' '), line.size());
  for (const auto& [label, colour] : kLabelColours) {
    if (!line.substr(indent).starts_with(label)) continue;
    return fmt::format("{}{}{}\033[0m{}", line.substr(0, indent), colour, label,
                       line.substr(indent + label.size()));
  }
  return std::string(line);
}

std::string with_coloured_labels(std::string_view lines) {
  if (!variable("NO_COLOR").empty()) return std::string(lines);
  std::string text;
  while (!lines.empty()) {
    const std::size_t size = std::min(lines.find('\n'), lines.size() - 1) + 1;
    text += with_coloured_label(lines.substr(0, size));
    lines.remove_prefix(size);
  }
  return text;
}

std::size_t width_of(int descriptor) {
  winsize size{};
  if (variable("TERM") == "dumb" || ::ioctl(descriptor, TIOCGWINSZ, &size) != 0) return 0;
  return size.ws_col;
}

struct Outputs {
  int screen = -1, log = -1;
};

/// Returns the descriptors of `OASIS_OUTPUT_FDS` while its terminal is open, and else the stream's.
Outputs outputs_of(Stream stream) {
  const std::string_view text = variable("OASIS_OUTPUT_FDS");
  Outputs named;
  const char* end = text.data() + text.size();
  const char* comma = std::from_chars(text.data(), end, named.screen).ptr;
  if (comma != end) std::from_chars(comma + 1, end, named.log);
  if (named.log >= 0 && width_of(named.screen) > 0) return named;
  return {.screen = stream == Stream::out ? STDOUT_FILENO : STDERR_FILENO};
}

void write_whole(int descriptor, std::string_view text) {
  if (descriptor == STDOUT_FILENO) flush_output();
  while (!text.empty()) {
    const auto written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno != EINTR) {
      if (descriptor == STDOUT_FILENO) stdout_error = errno;
      return;
    }
    if (written > 0) text.remove_prefix(static_cast<std::size_t>(written));
  }
}

/// Erases the cursor's row, unless the job is in the background, and writes `text` in the same
/// piece. Without text it does not allocate, so signal handlers may call it.
void write_over_row(int screen, std::string_view text) {
  constexpr std::size_t kWidest = 1000;
  const std::size_t width = std::min(width_of(screen), kWidest);
  if (width == 0 || is_background_job(screen)) return write_whole(screen, text);
  // Jupyter ignores the escape code, and needs the spaces. On a terminal, the code removes them
  // again, so that they do not wrap when the window is narrowed.
  fmt::basic_memory_buffer<char, 2 * kWidest> all;
  fmt::format_to(std::back_inserter(all), "\r{:{}}\r\033[K\r{}", "", width - 1, text);
  write_whole(screen, {all.data(), all.size()});
}

void on_suspend(int signal) {
  const int saved_errno = errno;
  erase_progress();
  struct sigaction stop {};
  struct sigaction handler {};
  stop.sa_handler = SIG_DFL;
  ::sigaction(signal, &stop, &handler);
  std::raise(signal);  // This returns when the process is continued.
  ::sigaction(signal, &handler, nullptr);
  errno = saved_errno;
}

}  // namespace

std::size_t width(Stream stream) { return width_of(outputs_of(stream).screen); }

std::size_t columns(std::string_view text) {
  std::size_t sum = 0;
  while (!text.empty()) sum += take_character(text).columns;
  return sum;
}

std::string shorten(std::string_view text, std::size_t max_columns) {
  const std::string dots(columns(text) > max_columns ? std::min<std::size_t>(3, max_columns) : 0,
                         '.');
  std::string kept;
  for (std::size_t used = dots.size(); !text.empty();) {
    const Character next = take_character(text);
    used += next.columns;
    if (used > max_columns) break;
    kept += next.shown;
  }
  return kept + dots;
}

HomeAsTilde::HomeAsTilde() { hides_home = true; }
HomeAsTilde::~HomeAsTilde() { hides_home = false; }

void print(Stream stream, std::string_view text) {
  std::string lines = without_secrets(std::string(text));
  if (hides_home) lines = with_tilde(std::move(lines));
  const auto [screen, log] = outputs_of(stream);
  if (log >= 0) write_whole(log, lines);
  if (width_of(screen) == 0) return write_whole(screen, lines);
  write_over_row(screen, with_coloured_labels(lines));
}

int flush_output() {
  if (std::fflush(stdout) != 0) stdout_error = errno;
  return stdout_error;
}

void log_progress(std::string_view lines) {
  const auto [screen, log] = outputs_of(Stream::err);
  write_whole(log >= 0 ? log : screen, lines);
}

bool has_log() { return outputs_of(Stream::err).log >= 0; }

void keep_progress(std::string_view line) {
  write_over_row(outputs_of(Stream::err).screen, fmt::format("{}\n", line));
}

void draw_progress(std::string_view row) {
  static std::atomic<std::size_t> previous{0};
  const int screen = outputs_of(Stream::err).screen;
  if (is_background_job(screen)) return;
  const std::size_t used = columns(row);
  const std::size_t covered = std::min(previous.exchange(used), width_of(screen) - 1);
  write_whole(screen, fmt::format("\r{}{:{}}", row, "", covered - std::min(covered, used)));
}

bool erase_progress() {
  if (width(Stream::err) == 0) return false;
  write_over_row(outputs_of(Stream::err).screen, "");
  return true;
}

void erase_progress_on_suspend() {
  struct sigaction action {};
  ::sigaction(SIGTSTP, nullptr, &action);
  if (action.sa_handler != SIG_DFL || width(Stream::err) == 0) return;
  action.sa_handler = on_suspend;
  action.sa_flags = SA_NODEFER | SA_RESTART;
  ::sigaction(SIGTSTP, &action, nullptr);
}

}  // namespace oasis::terminal

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// The only code that knows the terminal: its width, its escape codes, and the row of progress.
/// A job in the background neither draws nor erases a row.
///
/// A script that keeps a log pipes both streams, and sets `OASIS_OUTPUT_FDS` to two descriptors:
/// "TERMINAL,LOG". What is written here then goes to that terminal instead, and plainly to the log.
namespace oasis::terminal {

enum class Stream { out, err };

/// Returns the current width in columns, or 0 where output must be as through a pipe: `stream` is
/// no terminal, `TERM` is "dumb", or the width is unknown.
std::size_t width(Stream stream);

/// Returns the number of columns that UTF-8 `text` occupies. A control character or an invalid byte
/// counts as one.
std::size_t columns(std::string_view text);

/// Returns `text` in at most `max_columns`, ending in "..." if it was cut. Control characters and
/// invalid bytes become "?".
std::string shorten(std::string_view text, std::size_t max_columns);

/// Writes whole lines in one piece. On a terminal, they first erase the progress row, even that of
/// another process, and their "warning:" and "error:" are coloured unless `NO_COLOR` is set. The
/// passwords and queries of URLs are never written.
void print(Stream stream, std::string_view text);

/// While an instance lives, `print` writes `~` for the home folder.
struct HomeAsTilde {
  HomeAsTilde();
  ~HomeAsTilde();
  HomeAsTilde(const HomeAsTilde&) = delete;
  HomeAsTilde& operator=(const HomeAsTilde&) = delete;
};

/// Flushes standard output. Returns the `errno` with which this or an earlier `print` failed, or 0.
int flush_output();

/// Writes lines of progress to standard error, or only to a script's log if there is one.
void log_progress(std::string_view lines);

/// Whether a script keeps a log, which needs lines of progress beside the terminal's row.
bool has_log();

/// Leaves a permanent line of progress above the row. A script's log does not get it.
void keep_progress(std::string_view line);

/// Replaces the progress row on standard error, and leaves the cursor after it. `row` must be
/// narrower than the terminal.
void draw_progress(std::string_view row);

/// Erases the progress row. Returns false if standard error has no `width`. Signal handlers may
/// call this.
bool erase_progress();

/// Makes Ctrl-Z erase the progress row before it suspends the process.
void erase_progress_on_suspend();

}  // namespace oasis::terminal

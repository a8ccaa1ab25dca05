#include "core/terminal.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <sstream>
#include <string>

#include "core/program.h"

namespace oasis {
namespace {

/// Returns the line that Jupyter shows for the output of `write`. It obeys only carriage returns.
std::string shown_in_notebook(const std::function<void()>& write) {
  const int screen = ::posix_openpt(O_RDWR | O_NOCTTY);
  const winsize size{24, 80, 0, 0};
  EXPECT_EQ(::unlockpt(screen), 0);
  EXPECT_EQ(::ioctl(screen, TIOCSWINSZ, &size), 0);
  const int device = ::open(::ptsname(screen), O_WRONLY | O_NOCTTY), saved = ::dup(STDERR_FILENO);
  ::setenv("TERM", "xterm-color", 1);
  ::dup2(device, STDERR_FILENO);
  write();
  ::dup2(saved, STDERR_FILENO);
  ::close(saved);
  ::close(device);
  std::stringstream raw;
  for (char byte = 0; ::read(screen, &byte, 1) == 1 && byte != '\n';) raw << byte;
  ::close(screen);
  std::string line;
  for (std::string part; std::getline(raw, part, '\r');) line.replace(0, part.size(), part);
  return line.substr(0, line.find_last_not_of(' ') + 1);
}

TEST(Terminal, ANotebookKeepsNothingOfALongerRow) {
  using Write = void (*)(std::string_view);
  const Write message = [](std::string_view text) { terminal::print(terminal::Stream::err, text); };
  for (const Write write : {&terminal::draw_progress, &terminal::keep_progress, message}) {
    const auto replace_row = [write] {
      terminal::draw_progress(std::string(78, 'x'));
      write("short");
    };
    EXPECT_EQ(shown_in_notebook(replace_row), "short");
  }
}

/// Exits as a program that prints a result to `descriptor`, and then returns `code`.
[[noreturn]] void print_result_to(int descriptor, bool buffered, int code) {
  std::signal(SIGPIPE, SIG_IGN);
  ::dup2(descriptor, STDOUT_FILENO);
  const auto body = [&] {
    if (buffered) {
      std::fputs("28.1", stdout);
    } else {
      terminal::print(terminal::Stream::out, "28.1\n");
    }
    return code;
  };
  std::_Exit(run_program(body, ""));
}

TEST(Terminal, LostOutputFailsTheProgramUnlessItsReaderLeft) {
  using testing::ExitedWithCode;
  const int full = ::open("/dev/full", O_WRONLY);
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  ::close(ends[0]);
  for (const bool buffered : {false, true}) {
    EXPECT_EXIT(print_result_to(full, buffered, 0), ExitedWithCode(1), "output.*No space");
    EXPECT_EXIT(print_result_to(full, buffered, 143), ExitedWithCode(143), "output.*No space");
    EXPECT_EXIT(print_result_to(ends[1], buffered, 0), ExitedWithCode(0), "");
  }
  ::close(full);
  ::close(ends[1]);
}

}  // namespace
}  // namespace oasis

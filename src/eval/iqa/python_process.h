#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <vector>

namespace oasis::eval {

/// A script that runs in `python_program()`, and has a socket to us as its descriptor 3. Its
/// standard output is discarded. It has its own process group, so Ctrl-C reaches only us.
///
/// `send` and `receive_line` throw `MetricFailure` if the process has ended, and stop on a signal.
class PythonProcess {
 public:
  /// Throws `MetricFailure` (usage) if that Python cannot be started.
  PythonProcess(const std::string& script, std::vector<std::string> arguments);
  /// Kills the process and its children.
  ~PythonProcess();
  PythonProcess(const PythonProcess&) = delete;
  PythonProcess& operator=(const PythonProcess&) = delete;

  void send(std::string_view bytes) const;
  /// The script must write one line, and then wait for the next request.
  std::string receive_line() const;

 private:
  void wait_until(short event) const;

  pid_t process_ = -1;
  int socket_ = -1;
};

}  // namespace oasis::eval

#pragma once

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace oasis {

struct ChildOptions {
  /// Pairs of one of our file descriptors and its number in the child. Standard streams that are
  /// not listed are /dev/null, because ours may carry a video.
  std::vector<std::pair<int, int>> files;
  std::vector<std::string> environment;  ///< NAME=VALUE entries, put before the inherited ones
  bool own_process_group = false;
};

/// Starts a program from the PATH without a shell, and returns its process ID. On failure it
/// returns -1 and sets `errno`.
pid_t start_child(std::vector<std::string> command, ChildOptions options);

struct ChildOutput {
  bool succeeded = false;  ///< whether it exited with code 0 before the timeout
  std::string text;        ///< the last 64 KiB of its output
};

/// Runs a program and collects its standard output, and with `with_errors` its standard error too.
/// Kills it after `timeout`. Returns nothing if it cannot be started.
std::optional<ChildOutput> run_child(std::vector<std::string> command, bool with_errors,
                                     std::optional<std::chrono::milliseconds> timeout = {});

}  // namespace oasis

#pragma once

#include <gtest/gtest.h>
#include <sys/types.h>

#include <chrono>
#include <functional>

/// Waiting for events, so that no test depends on how fast the machine is.
namespace oasis::test {

/// The timeout of every wait. Only a failing test reaches it.
inline constexpr std::chrono::seconds kLongestWait{300};

/// Polls until `condition` holds. Use it in an assertion: it fails after `kLongestWait`.
[[nodiscard]] testing::AssertionResult eventually(const std::function<bool()>& condition);

/// Waits for a child process to end, and continues it whenever it is stopped. Returns its exit
/// code, or minus the signal that ended it. After `kLongestWait` it is killed and the test fails.
int exit_status(pid_t process);

/// Sends a signal to a child process and returns its `exit_status`.
int exit_status_after(int signal, pid_t process);

}  // namespace oasis::test

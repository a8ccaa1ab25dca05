#pragma once

#include <filesystem>
#include <string>

namespace oasis::test {

/// Rewrites a shell command so that the program in its first word starts faster. Loading LibTorch
/// or FFmpeg takes longer than most calls in the tests, so the executable is loaded once, held
/// before `main`, and forked for each call. No call sees the state of an earlier one.
///
/// A fork gets the command's arguments, environment, working directory and three standard streams,
/// and SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1 and SIGUSR2 are forwarded to it.
/// The program starts normally if it is linked statically, is given `--processes` or `--gpus`, or
/// has other resource limits, CPU affinity or load-time variables (`LD_*`, `OMP_*`, `GOMP_*`,
/// `MALLOC_*`, `MIMALLOC_*`, `GLIBC_TUNABLES`) than at the first call.
/// `OASIS_TEST_FORK=OFF` starts every program normally.
///
/// Do not use this where the process is the subject of the test: its start-up, process id or
/// group, SIGKILL, SIGSTOP, umask, other file descriptors or memory use. All forks also share one
/// address layout.
std::string forked(const std::string& command);

/// Writes a script that runs `forked(program)` with its arguments and then `more`. `folder` can
/// then serve as OASIS_BIN_DIR.
void write_forked_program(const std::filesystem::path& folder, const std::string& program,
                          const std::string& more = "");

}  // namespace oasis::test

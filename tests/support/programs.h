#pragma once

#include <sys/types.h>

#include <filesystem>
#include <string>

/// Shell commands, with the programs of this build first on the PATH and no standard input.
namespace oasis::test {

struct Finished {
  int status = 0;      ///< the exit code; -1 after a signal
  std::string output;  ///< standard output and standard error
};

Finished run_shell(const std::string& command, const std::filesystem::path& folder = ".");

/// Returns the shell's process id at once. After `exec PROGRAM`, that is the program's.
pid_t start_shell(const std::string& command, const std::filesystem::path& folder = ".");

/// Has `ffmpeg` write a video or image from inputs and options. A failure fails the test.
void make_clip(const std::filesystem::path& path, const std::string& arguments,
               const std::filesystem::path& folder = ".");

/// Whether a file in the project's Git checkout is the user's own.
bool is_untracked(const std::filesystem::path& file);

}  // namespace oasis::test

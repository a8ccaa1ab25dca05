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

/// Quotes `text` as one word of a command.
std::string shell_word(const std::string& text);

Finished run_shell(const std::string& command, const std::filesystem::path& folder = ".");

/// Starts a command without waiting, and returns the shell's process id. After `exec PROGRAM`, that
/// is the program's id.
pid_t start_shell(const std::string& command, const std::filesystem::path& folder = ".");

/// Has `ffmpeg` write a video or image from inputs and options. A failure fails the test.
void make_clip(const std::filesystem::path& path, const std::string& arguments,
               const std::filesystem::path& folder = ".");

/// Whether `file` is in the project's Git checkout but not tracked by Git.
bool is_untracked(const std::filesystem::path& file);

}  // namespace oasis::test

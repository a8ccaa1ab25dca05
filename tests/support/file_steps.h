#pragma once

#include <gtest/gtest.h>
#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

/// Holds a program at a known point, however fast it runs. A preloaded library (support/preload)
/// sees its file operations: each file that it opens or renames, and each folder that it creates.
namespace oasis::test {

/// While it exists, the programs that this process starts load that library.
class FileHooks {
 public:
  /// A child process stops after each file operation. See `step_until`.
  static FileHooks stepping();
  /// The file operation that creates `file` raises SIGINT.
  static FileHooks interrupt_after(const std::filesystem::path& file);
  /// Once `file` exists, read(2) blocks, as if the input's disk hung. Other threads keep running.
  static FileHooks stall_reads_after(const std::filesystem::path& file);

  ~FileHooks();
  FileHooks(const FileHooks&) = delete;
  FileHooks& operator=(const FileHooks&) = delete;

 private:
  FileHooks(const std::string& variable, const std::string& value);
  void set(const std::string& variable, const std::string& value);

  std::map<std::string, std::optional<std::string>> previous_;
};

/// `start_shell` under `FileHooks::stepping`. The command must `exec` its program.
pid_t start_stepping(const std::string& command, const std::filesystem::path& folder = ".");

/// Runs a stepping process from one file operation to the next until `condition` holds, and leaves
/// it stopped there. Fails if it ends first, or kills it and fails after `kLongestWait`.
[[nodiscard]] testing::AssertionResult step_until(pid_t process,
                                                  const std::function<bool()>& condition);

/// Like `step_until`, but runs until a file or folder exists.
[[nodiscard]] testing::AssertionResult step_until_exists(pid_t process,
                                                         const std::filesystem::path& path);

/// Like `step_until`, but runs for `count` more file operations.
[[nodiscard]] testing::AssertionResult step_over(pid_t process, int count);

}  // namespace oasis::test

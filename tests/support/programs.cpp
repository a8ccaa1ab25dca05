#include "support/programs.h"

#include <gtest/gtest.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "support/files.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/temporary_folder.h"

namespace oasis::test {

std::string shell_word(const std::string& text) {
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

pid_t start_shell(const std::string& command, const std::filesystem::path& folder) {
  std::string shell = "sh", option = "-c";
  std::string script = "exec </dev/null; PATH=" + shell_word(bin_dir()) + ":$PATH; cd " +
                       shell_word(folder) + " || exit 127\n" + command;
  const std::array<char*, 4> arguments = {shell.data(), option.data(), script.data(), nullptr};
  pid_t process = 0;
  const int error = ::posix_spawn(&process, "/bin/sh", nullptr, nullptr, arguments.data(), environ);
  if (error != 0) throw std::system_error(error, std::generic_category(), command);
  return process;
}

Finished run_shell(const std::string& command, const std::filesystem::path& folder) {
  const TemporaryFolder outputs;
  const std::filesystem::path output = outputs.path() / "output";
  const pid_t process = start_shell("exec >>" + shell_word(output) + " 2>&1\n" + command, folder);
  int status = 0;
  while (::waitpid(process, &status, 0) < 0) {
    if (errno != EINTR) throw std::system_error(errno, std::generic_category(), command);
  }
  return {WIFEXITED(status) ? WEXITSTATUS(status) : -1, read_file(output)};
}

void make_clip(const std::filesystem::path& path, const std::string& arguments,
               const std::filesystem::path& folder) {
  std::filesystem::create_directories((folder / path).parent_path());
  const std::string command = "ffmpeg -nostdin -v error -y " + arguments + " " + shell_word(path);
  const Finished ffmpeg = run_shell(forked(command), folder);
  EXPECT_EQ(ffmpeg.status, 0) << command << "\n" << ffmpeg.output;
}

bool is_untracked(const std::filesystem::path& file) {
  const Finished git =
      run_shell("test -e .git && git ls-files --others -- " + shell_word(file), source_dir());
  return git.status == 0 && !git.output.empty();
}

}  // namespace oasis::test

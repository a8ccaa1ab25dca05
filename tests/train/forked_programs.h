#pragma once

#include <fmt/format.h>

#include <filesystem>
#include <string>

#include "support/files.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"
#include "support/programs.h"

namespace oasis::train::testing {

/// Applies `test::forked` wherever a shell script calls ffmpeg or a program that loads LibTorch.
inline std::string with_forks(std::string script) {
  script = " " + script + " ";
  for (const std::string name : {"oasis-convert", "oasis-data", "oasis-eval", "oasis-infer",
                                 "oasis-route", "oasis-train", "ffmpeg"}) {
    const std::string word = fmt::format(" {} ", name);
    for (auto at = script.find(word); at != std::string::npos; at = script.find(word, at + 1)) {
      script.replace(at + 1, name.size(), test::forked(name));
    }
  }
  return script;
}

/// A fixture whose programs start fast.
class ForkingTest : public test::FolderTest {
 protected:
  int shell_forked(const std::string& script) const { return shell(with_forks(script)); }
};

/// Writes a script that runs `test::forked(program)` with its arguments and then `more`. `folder`
/// can then serve as OASIS_BIN_DIR.
inline void write_forked_program(const std::filesystem::path& folder, const std::string& program,
                                 const std::string& more = "") {
  test::write_file(folder / program,
                   fmt::format("#!/bin/sh\nPATH={}:$PATH\nexec {} \"$@\" {}\n",
                               test::shell_word(test::bin_dir()), test::forked(program), more));
  std::filesystem::permissions(folder / program, std::filesystem::perms::owner_all);
}

}  // namespace oasis::train::testing

#pragma once

#include <fmt/format.h>

#include <string>

#include "support/folder_test.h"
#include "support/forked.h"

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

}  // namespace oasis::train::testing

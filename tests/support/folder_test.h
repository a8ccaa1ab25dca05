#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <utility>

#include "support/files.h"
#include "support/programs.h"
#include "support/temporary_folder.h"

namespace oasis::test {

/// A fixture with a new folder for each test. Relative paths and commands start from it.
class FolderTest : public ::testing::Test {
 private:
  TemporaryFolder temporary_;
  mutable std::string said_;

 protected:
  std::filesystem::path write_file(const std::filesystem::path& name,
                                   const std::string& bytes = "") const {
    test::write_file(folder_ / name, bytes);
    return folder_ / name;
  }

  std::string read_file(const std::filesystem::path& name) const {
    return test::read_file(folder_ / name);
  }

  void make_clip(const std::filesystem::path& name, const std::string& arguments) const {
    test::make_clip(name, arguments, folder_);
  }

  /// Runs `command` in the test's folder and returns its exit code. `said` then returns its output.
  int shell(const std::string& command) const {
    Finished finished = run_shell(command, folder_);
    said_ = std::move(finished.output);
    return finished.status;
  }
  const std::string& said() const { return said_; }

  const std::filesystem::path folder_ = temporary_.path();
};

}  // namespace oasis::test

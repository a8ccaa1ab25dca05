#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::eval {

/// Runs oasis-eval on the CPU in a new folder, with its results in r.json.
class EvalShell : public test::FolderTest {
 protected:
  static std::string command(const std::string& arguments) {
    return "oasis-eval --device cpu --threads 1 --json r.json " + arguments;
  }
  int run(const std::string& arguments, const std::string& variables = "") const {
    return shell(variables + " " + test::forked(command(arguments)));
  }
  nlohmann::json results() const { return nlohmann::json::parse(read_file("r.json")); }

  /// Writes a lossless clip of FFmpeg's test pattern, which has static and moving parts.
  void pattern(const std::string& name, const std::string& size, int frames,
               const std::string& filters = "null") const {
    make_clip(name,
              fmt::format("-f lavfi -i testsrc2=s={} -frames:v {} -vf {} -qp 0 -preset ultrafast",
                          size, frames, filters));
  }
};

}  // namespace oasis::eval

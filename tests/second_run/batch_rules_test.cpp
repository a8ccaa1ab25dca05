// The exit codes and rerun rules of oasis-infer for each kind of input. Scripts depend on them.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis {
namespace {

/// A row has four cells: no flag, `--resume`, `--overwrite`, and both. A cell is the exit code,
/// followed by "w" if `output` was written.
struct KindOfInput {
  std::string name, arguments, output, bad_input;
  std::string finished;       ///< `output` is from the same command.
  std::string other_options;  ///< It is from a command with another scale.
  std::string foreign;        ///< It is a file of the user's.
  std::string bad;            ///< `bad_input` cannot be read, and there is no output yet.
  std::string bad_again;      ///< That command is repeated.
};

void PrintTo(const KindOfInput& kind, std::ostream* stream) { *stream << kind.name; }

class BatchRules : public test::FolderTest, public testing::WithParamInterface<KindOfInput> {
 protected:
  int run(const std::string& options) const {
    return shell(test::forked(fmt::format("oasis-infer {} --model bicubic --threads 1 {}",
                                          GetParam().arguments, options)));
  }

  /// Runs each cell from the current state of out/, and leaves the last one's.
  std::string row(const std::string& options = "") const {
    EXPECT_EQ(shell("rm -rf kept && find out -exec touch -d @1000 {} + && mv out kept"), 0);
    std::string cells;
    for (const char* flags : {"", " --resume", " --overwrite", " --resume --overwrite"}) {
      EXPECT_EQ(shell("rm -rf out && cp -a kept out"), 0);
      cells += fmt::format(" {}", run(options + flags));
      if (shell(fmt::format("test {} -nt kept", GetParam().output)) == 0) cells += "w";
    }
    return cells.substr(1);
  }
};

TEST_P(BatchRules, StayAsReleased) {
  const KindOfInput& kind = GetParam();
  ASSERT_EQ(shell("mkdir photos mixed out"), 0);
  make_clip("photos/cat.png", "-f lavfi -i testsrc=s=16x16 -frames:v 1");
  make_clip("mixed/film.mkv", "-f lavfi -i testsrc=s=16x16 -frames:v 2 -c:v ffv1");
  ASSERT_EQ(shell("cp photos/cat.png photos/ant.png && cp photos/ant.png mixed"), 0);
  ASSERT_EQ(run(""), 0) << said();
  EXPECT_EQ(row(), kind.finished);
  EXPECT_EQ(row("--scale 2"), kind.other_options);
  ASSERT_EQ(shell("rm out/* && echo mine > " + kind.output), 0);
  EXPECT_EQ(row(), kind.foreign);
  ASSERT_EQ(shell("rm out/* && echo broken > " + kind.bad_input), 0);
  EXPECT_EQ(row(), kind.bad);
  EXPECT_EQ(row(), kind.bad_again);
}

// clang-format off
INSTANTIATE_TEST_SUITE_P(, BatchRules, testing::Values(
    KindOfInput{"Video", "mixed/film.mkv out/film.mkv", "out/film.mkv", "mixed/film.mkv",
                "2 2 0w 0w", "2 2 0w 0w", "2 2 0w 0w", "3 3 3 3",     "3 3 3 3"},
    KindOfInput{"Photo", "photos/cat.png out/cat.png", "out/cat.png", "photos/cat.png",
                "2 0 0w 0",  "2 2 0w 0w", "2 2 0w 0w", "3 3 3 3",     "3 3 3 3"},
    KindOfInput{"Photos", "photos out", "out/cat.png", "photos/ant.png",
                "2 0 0w 0",  "2 2 0w 0w", "2 2 2 2",   "5w 5w 5w 5w", "2 5 5w 5"},
    KindOfInput{"Files", "mixed out", "out/film.mkv", "mixed/ant.png",
                "0 0 0w 0",  "6 6 0w 0w", "6 6 6 6",   "6w 6w 6w 6w", "6 6 6w 6"}),
    testing::PrintToStringParamName());
// clang-format on

}  // namespace
}  // namespace oasis

#include "core/files/output_claim.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <functional>
#include <set>
#include <string>

#include "core/files/exchange_folders.h"
#include "core/files/file_lock.h"
#include "core/files/name_beside.h"
#include "core/files/staged_folder.h"
#include "core/files/write_file.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis {
namespace {

namespace fs = std::filesystem;

class OutputClaimTest : public test::FolderTest {
 protected:
  std::set<std::string> names() const {
    std::set<std::string> all;
    for (const auto& entry : fs::directory_iterator(folder_)) all.insert(entry.path().filename());
    return all;
  }

  /// Runs `work` in a child process that exits without cleanup, as if it had been killed.
  static void in_killed_process(const std::function<void()>& work) {
    const pid_t child = fork();
    if (child == 0) {
      work();
      _exit(0);
    }
    int status = 0;
    waitpid(child, &status, 0);
    ASSERT_EQ(status, 0);
  }
};

TEST_F(OutputClaimTest, HasAnOutputForItself) {
  const fs::path target = folder_ / "out.mkv";
  {
    const OutputClaim claim(target);
    EXPECT_EQ(claim.part(), folder_ / "out.mkv.part");
    std::ofstream(claim.part()) << "half";
    try {
      const OutputClaim second(target);
      ADD_FAILURE() << "two have it";
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ExitCode::usage);
    }
    const OutputClaim other(folder_ / "other.mkv");
  }
  EXPECT_EQ(names(), std::set<std::string>());
}

TEST_F(OutputClaimTest, RemovesOnlyWhatAKilledRunHasLeft) {
  const fs::path target = folder_ / "out.mkv";
  in_killed_process([&] { std::ofstream((new OutputClaim(target))->part()) << "half"; });
  EXPECT_EQ(names(), (std::set<std::string>{"out.mkv.part", "out.mkv.oasis-lock"}));
  { const OutputClaim claim(target); }
  EXPECT_EQ(names(), std::set<std::string>());

  std::ofstream(folder_ / "out.mkv.part") << "a download";
  in_killed_process([&] { std::ofstream((new OutputClaim(target))->part()) << "half"; });
  EXPECT_EQ(names().size(), 3U);
  { const OutputClaim claim(target); }
  EXPECT_EQ(names(), std::set<std::string>{"out.mkv.part"});
}

TEST_F(OutputClaimTest, KeepsWhatIsToStay) {
  const fs::path target = folder_ / "out";
  in_killed_process([&] {
    auto* claim = new OutputClaim(target);
    std::ofstream(claim->part()) << "whole";
    claim->keep();
  });
  in_killed_process([&] { new OutputClaim(target, OutputClaim::Part::lasting); });
  { const OutputClaim claim(target); }
  EXPECT_EQ(names(), std::set<std::string>{"out.part"});
}

TEST_F(OutputClaimTest, LongNamesFit) {
  std::string letters;
  for (int i = 0; i < 83; ++i) letters += "動";
  const fs::path target = folder_ / (letters + ".mkv");
  const fs::path part = name_beside(target, ".part");
  EXPECT_LE(part.filename().string().size(), 255U);
  EXPECT_EQ(part.extension(), ".part");
  EXPECT_EQ(part.filename().string().substr(0, 78), letters.substr(0, 78));
  EXPECT_EQ(part.filename().string()[78], '-') << "cut inside a letter";
  EXPECT_NE(part, name_beside(folder_ / (letters + ".mp4"), ".part"));
  EXPECT_EQ(name_beside("a/frames/", ".part"), fs::path("a/frames.part"));

  oasis::write_file(target, "text");
  EXPECT_EQ(fs::file_size(target), 4U);
  fs::remove(target);
  StagedFolder folder(target);
  folder.finish();
  EXPECT_TRUE(fs::is_directory(target));
}

TEST_F(OutputClaimTest, StagedFoldersLeaveOthersAlone) {
  fs::create_directory(folder_ / "model.part");
  std::ofstream(folder_ / "model.part" / "letters.txt") << "mine";
  {
    StagedFolder folder(folder_ / "model");
    std::ofstream(folder.path() / "a") << "a";
    EXPECT_THROW(StagedFolder(folder_ / "model"), Error);
    folder.finish();
  }
  EXPECT_TRUE(fs::exists(folder_ / "model" / "a"));
  EXPECT_TRUE(fs::exists(folder_ / "model.part" / "letters.txt"));
  EXPECT_EQ(names(), (std::set<std::string>{"model", "model.part"}));
}

TEST_F(OutputClaimTest, ExchangesFolders) {
  for (const char* name : {"a", "b"}) {
    fs::create_directory(folder_ / name);
    std::ofstream(folder_ / name / name) << name;
  }
  exchange_folders(folder_ / "a", folder_ / "b");
  EXPECT_TRUE(fs::exists(folder_ / "a" / "b"));
  EXPECT_TRUE(fs::exists(folder_ / "b" / "a"));
  EXPECT_THROW(exchange_folders(folder_ / "none", folder_ / "b"), Error);
  EXPECT_TRUE(fs::exists(folder_ / "b" / "a"));
  EXPECT_EQ(names(), (std::set<std::string>{"a", "b"}));
}

TEST_F(OutputClaimTest, FilesAppearWholeOrNotAtAll) {
  const fs::path target = folder_ / "a.txt";
  oasis::write_file(target, "old");
  {
    WholeFile unfinished(target);
    unfinished.write("ne", 2);
    EXPECT_EQ(names(), (std::set<std::string>{"a.txt", "a.txt.part"}));
  }
  EXPECT_EQ(names(), std::set<std::string>{"a.txt"});
  EXPECT_EQ(fs::file_size(target), 3U);
  EXPECT_THROW(oasis::write_file(folder_ / "none/a.txt", "text"), Error);
}

TEST_F(OutputClaimTest, OnlyOneHoldsALock) {
  const fs::path path = folder_ / "run/run.lock";
  FileLock second(path);
  {
    FileLock first(path);
    EXPECT_EQ(first.take(), FileLock::Holder::us);
    EXPECT_TRUE(first.write("the first\n"));
    EXPECT_EQ(second.take(), FileLock::Holder::others);
    EXPECT_EQ(second.text(), "the first\n");
    fs::remove(path);
  }
  EXPECT_EQ(second.take(), FileLock::Holder::us);
  EXPECT_TRUE(fs::exists(path)) << "it locks a file that others find";
}

}  // namespace
}  // namespace oasis

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/files/folder_search.h"
#include "core/files/home_path.h"
#include "core/files/path_list.h"
#include "oasis/core/error.h"
#include "support/folder_test.h"

namespace oasis {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string>;

class FileLists : public test::FolderTest {
 protected:
  Names listed(const std::string& text) const {
    Names names;
    for (const auto& file : read_path_list(write_file("list.txt", text)))
      names.push_back(file.name);
    return names;
  }
  Names below(const std::vector<fs::path>& paths) const {
    Names names;
    for (const auto& path : paths) names.push_back(path.lexically_relative(folder_).string());
    return names;
  }
};

TEST_F(FileLists, AreReadAsPeopleSaveThem) {
  EXPECT_EQ(listed("\xef\xbb\xbf"
                   "a b.mp4  \r\n\r\n   # better ones\r\n\t\"c.mp4\"\r\n'd.mp4' # last"),
            (Names{"a b.mp4", "c.mp4", "d.mp4"}));
  EXPECT_EQ(listed("x.mp4\nx.mp4\n"), (Names{"x.mp4", "x.mp4"}));
  EXPECT_EQ(listed("'tis.mp4\n\"a\" b.mp4\n"), (Names{"'tis.mp4", "\"a\" b.mp4"}));
}

TEST_F(FileLists, HoldNoUrlWithAPassword) {
  EXPECT_THROW(listed("a.mp4\nhttps://me:secret@host/b.mp4\n"), Error);
  EXPECT_EQ(listed("# from https://me:secret@host/\na:b@c.mp4\n"), (Names{"a:b@c.mp4"}));
}

TEST_F(FileLists, AHashBelongsToTheNameOfAFileThatIsThere) {
  write_file("film #1.mp4");
  write_file("#2.mp4");
  write_file("plain.mp4");
  EXPECT_EQ(listed("film #1.mp4\nfilm #1.mp4 # good\n#2.mp4\nplain.mp4 # bad\n#plain.mp4\n"),
            (Names{"film #1.mp4", "film #1.mp4", "#2.mp4", "plain.mp4"}));
}

TEST_F(FileLists, PathsBeginAtTheListOrAtHome) {
  const auto files = read_path_list(write_file("in/list.txt", "../a.mp4\n/b.mp4\n~/c.mp4\n"));
  ASSERT_EQ(files.size(), 3U);
  EXPECT_EQ(files[0].path, folder_ / "in" / "../a.mp4");
  EXPECT_EQ(files[1].path, "/b.mp4");
  EXPECT_EQ(files[2].path, path_from("~/c.mp4"));
  EXPECT_EQ(path_from("a/~/b"), "a/~/b");
  EXPECT_EQ(path_from("~a/b"), "~a/b");
}

TEST(AsTyped, QuotesWhatAShellWouldTakeApart) {
  EXPECT_EQ(as_typed("runs/stage-2/model"), "runs/stage-2/model");
  EXPECT_EQ(as_typed("my runs/$5"), "'my runs/$5'");
  EXPECT_EQ(as_typed("it's"), R"('it'\''s')");
}

TEST_F(FileLists, OtherFilesAreRefused) {
  EXPECT_THROW(read_path_list(folder_ / "nowhere.txt"), Error);
  EXPECT_THROW(listed(std::string("a\0b", 3)), Error);
  EXPECT_THROW(listed(std::string("\xff\xfe"
                                  "a\0",
                                  4)),
               Error);
}

bool is_mp4(const fs::path& path) { return path.extension() == ".mp4"; }

TEST_F(FileLists, FoldersAreSearchedThroughLinksAndEachOnce) {
  write_file("set/b/one.mp4");
  write_file("set/two.mp4");
  write_file("set/text.txt");
  write_file("other/three.mp4");
  fs::create_directory_symlink(folder_ / "other", folder_ / "set/a");
  fs::create_directory_symlink(folder_ / "set", folder_ / "other/back");
  fs::create_directory_symlink("b", folder_ / "set/again");
  const FoundFiles found = find_files(folder_ / "set", is_mp4);
  EXPECT_EQ(below(found.files), (Names{"set/a/three.mp4", "set/b/one.mp4", "set/two.mp4"}));
  EXPECT_TRUE(found.hidden.empty());
  EXPECT_TRUE(found.unreadable.empty());
}

TEST_F(FileLists, HiddenAndLostOnesArePassedOverAndCounted) {
  write_file("one.mp4");
  write_file("._one.mp4");
  write_file(".DS_Store");
  write_file(".trash/two.mp4");
  fs::create_symlink("gone", folder_ / "lost.mp4");
  fs::create_symlink("gone", folder_ / "lost.txt");
  const FoundFiles found = find_files(folder_, is_mp4);
  EXPECT_EQ(below(found.files), Names{"one.mp4"});
  EXPECT_EQ(below(found.hidden), (Names{"._one.mp4", ".trash"}));
  EXPECT_EQ(below(found.unreadable), Names{"lost.mp4"});
}

}  // namespace
}  // namespace oasis

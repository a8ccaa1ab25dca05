// Playlists with equal text may name different videos.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "core/files/file_hash.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis {
namespace {

class Playlists : public test::FolderTest, public testing::WithParamInterface<const char*> {
 protected:
  int run(const std::string& folder, const std::string& step) const {
    return shell(test::forked("oasis-infer " + folder + "/" + GetParam() +
                              " out.mkv --model bicubic --codec ffv1 --part-frames 2 " + step));
  }
};

TEST_P(Playlists, AJobRefusesAnotherOneWithEqualText) {
  for (const std::string name : {"red", "blue"}) {
    write_file(name + "/list.txt", "ffconcat version 1.0\nfile index0.ts\n");
    make_clip(name + "/index.m3u8", "-f lavfi -i color=" + name + ":s=32x32:d=0.4");
  }
  const std::string hash = file_hash(folder_ / "red" / GetParam());
  ASSERT_EQ(hash, file_hash(folder_ / "blue" / GetParam()));
  ASSERT_EQ(run("red", "--plan 2"), 0) << said();
  EXPECT_EQ(run("blue", "--part 1"), 2) << said();

  auto journal = nlohmann::json::parse(read_file("out.mkv.part.d/journal.json"));
  journal["settled"].at("content of the input") = hash;  // as release 0.8.0 wrote it
  write_file("out.mkv.part.d/journal.json", journal.dump());
  EXPECT_EQ(run("blue", "--part 1"), 2);
  EXPECT_THAT(said(), testing::ContainsRegex("another input .*red/.*blue/"));
  EXPECT_EQ(run("red", "--part 1"), 0) << said();
}

INSTANTIATE_TEST_SUITE_P(, Playlists, testing::Values("index.m3u8", "list.txt"));

}  // namespace
}  // namespace oasis

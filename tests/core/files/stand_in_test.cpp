#include "core/files/stand_in.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "support/files.h"
#include "support/temporary_folder.h"

namespace oasis {
namespace {

std::string found_in(const std::string& content) {
  const test::TemporaryFolder folder;
  test::write_file(folder.path() / "file", content);
  return stand_in(folder.path() / "file");
}

TEST(StandIn, NamesWhatIsThereAndTheWayOut) {
  EXPECT_NE(found_in("version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 9\n")
                .find("git lfs pull"),
            std::string::npos);
  EXPECT_NE(found_in("/annex/objects/SHA256E-s9--0.mp4\n").find("git annex get"),
            std::string::npos);
  EXPECT_NE(found_in("\xef\xbb\xbf\r\n <!DOCTYPE html><html>").find("web page"), std::string::npos);
}

TEST(StandIn, IsSilentOfEverythingElse) {
  EXPECT_EQ(found_in(""), "");
  EXPECT_EQ(found_in("   "), "");
  EXPECT_EQ(found_in("version: 2"), "");
  EXPECT_EQ(found_in(std::string("\0\0\0\x20"
                                 "ftypisom",
                                 12)),
            "");
  EXPECT_EQ(stand_in("/"), "");
  EXPECT_EQ(stand_in("/nowhere"), "");
}

}  // namespace
}  // namespace oasis

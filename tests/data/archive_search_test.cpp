#include <gmock/gmock.h>

#include "data/media/clip_search.h"
#include "support/error_of.h"
#include "support/folder_test.h"

namespace oasis::data {
namespace {

using ArchiveSearch = test::FolderTest;

TEST_F(ArchiveSearch, AnArchiveIsRefusedUnlessThereAreClipsBesideIt) {
  const auto archive = write_file("set/a/frames.zip", "PK\x03\x04");
  for (const auto& path : {archive, folder_ / "set"}) {
    EXPECT_THAT(test::error_of([&] { search_clips(path); }),
                testing::HasSubstr("frames.zip is an archive"));
  }
  write_file("set/b/clip.mkv");
  EXPECT_EQ(search_clips(folder_ / "set").clips.size(), 1U);
}

}  // namespace
}  // namespace oasis::data

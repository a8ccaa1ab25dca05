// The main function of the test programs. Each process has its own temporary folder, so that shards
// cannot delete each other's files and a failed case leaves nothing behind.
#include <gmock/gmock.h>

#include <cstdlib>

#include "support/temporary_folder.h"

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  // A death test that starts the program again shares the folder of its parent.
  if (!GTEST_FLAG_GET(internal_run_death_test).empty()) return RUN_ALL_TESTS();
  const oasis::test::TemporaryFolder folder;
  for (const char* variable : {"TMPDIR", "TEST_TMPDIR"}) {
    ::setenv(variable, (folder.path() / "").c_str(), /*overwrite=*/1);
  }
  return RUN_ALL_TESTS();
}

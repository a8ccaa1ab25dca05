// The main function of the test programs. Each process has its own temporary folder, so that shards
// cannot delete each other's files and a failed case leaves nothing behind. It is also the home and
// working directory, so that the user's models, settings and runs play no part.
#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>

#include "support/temporary_folder.h"

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  // A death test that starts the program again shares the folder of its parent.
  if (!GTEST_FLAG_GET(internal_run_death_test).empty()) return RUN_ALL_TESTS();
  const oasis::test::TemporaryFolder folder;
  for (const char* variable : {"TMPDIR", "TEST_TMPDIR"}) {
    ::setenv(variable, (folder.path() / "").c_str(), /*overwrite=*/1);
  }
  ::setenv("HOME", folder.path().c_str(), /*overwrite=*/1);
  for (const char* variable :
       {"XDG_CACHE_HOME", "XDG_CONFIG_HOME", "OASIS_MODELS_DIR", "OASIS_DOWNLOADS_DIR",
        "OASIS_CLIP_CACHE_DIR", "HF_HOME", "HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE"}) {
    ::unsetenv(variable);
  }
  std::filesystem::current_path(folder.path());
  return RUN_ALL_TESTS();
}

// Released head maps whose patterns have parameters still give the same frames, and their routing
// statistics are reused.
#include <gmock/gmock.h>

#include "released.h"

namespace oasis::compat {
namespace {

class HeadMaps : public Released {};

TEST_P(HeadMaps, WithParametersGiveTheSameFrames) {
  ASSERT_THAT(read_file(kept("windows/head_map.yaml")),
              testing::ContainsRegex("window:[13]x[13]x3"));
  copied("set");
  fs::copy(kept("windows/head_map.yaml"), copied("run/model"));
  ASSERT_TRUE(
      succeeds("oasis-infer set/lq/seed0/one.mkv out.mkv --model model --codec ffv1 --device cpu "
               "--precision fp32 --threads 1 --offline"));
  EXPECT_LT(difference(folder_ / "out.mkv", kept("windows/routed.mkv")).most, 1.5);
}

TEST_P(HeadMaps, WithParametersAreFoundAgainFromTheStoredStatistics) {
  for (const char* name : {"run", "clips", "windows"}) copied(name);
  fs::remove(folder_ / "windows/head_map.yaml");
  ASSERT_TRUE(
      succeeds("oasis-route --model run/model --videos clips --count 1 --frames 5 --crop 64x64 "
               "--out windows --device cpu --precision fp32 --patterns window:1x1x3,window:3x3x3 "
               "--budget 0.3"));
  EXPECT_EQ(without_note(read_file(folder_ / "windows/head_map.yaml")),
            without_note(read_file(kept("windows/head_map.yaml"))));
  EXPECT_EQ(std::distance(fs::directory_iterator(folder_ / "windows/statistics"), {}), 1)
      << "the clip was scored again under another key";
}

INSTANTIATE_TEST_SUITE_P(, HeadMaps,
                         testing::Values("7251765f", "309a23f0", "8480a6e9", "be821bc3"),
                         commit_of);

}  // namespace
}  // namespace oasis::compat

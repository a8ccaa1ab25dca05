// Tests how `data.intervals`, `data.reverse` and `data.frames` reach packs and runs.
#ifdef OASIS_WITH_MEDIA
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "support/error_of.h"
#include "support/folder_test.h"
#include "train/packing/write_packed.h"
#include "train/samples/training_samples.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;

class FrameOrderKeys : public test::FolderTest {
 protected:
  using Settings = std::vector<std::string>;

  FrameOrderKeys() {
    make_clip("a.mkv", "-f lavfi -i testsrc2=s=64x64 -frames:v 6 -c:v ffv1");
    write_file("c.yaml",
               "degradation: bicubic\nnetwork: {layers: 1}\nloss: {lpips: off, warp: off}\n"
               "train: {steps: 1}\ndata: {frames: 2, width: 64, height: 64, threads: 1}\n");
  }

  TrainConfig load(Settings settings, const std::string& data = "a.mkv") const {
    settings.push_back("output=" + (folder_ / "run").string());
    settings.push_back("data.train=" + (folder_ / data).string());
    return load_train_config(folder_ / "c.yaml", settings, ConfigUse::data);
  }

  std::string warnings_of(const Settings& settings, const std::string& data = "a.mkv") const {
    std::string all;
    make_source(load(settings, data), [&all](const std::string& text) { all += text + "\n"; });
    return all;
  }
};

TEST_F(FrameOrderKeys, APackRecordsThemOnlyIfTheyAreSet) {
  write_packed(folder_ / "plain", load({}), 1);
  EXPECT_THAT(read_file("plain/samples.json"),
              ::testing::Not(::testing::ContainsRegex("intervals|reverse")));
  write_packed(folder_ / "plain", load({"data.intervals=[1]", "data.reverse=false"}), 2);
  const Settings both = {"data.intervals=[2, 3]", "data.reverse=true"};
  EXPECT_THAT(test::error_of([&] { write_packed(folder_ / "plain", load(both), 3); }),
              HasSubstr("data.intervals none, now [2, 3]; data.reverse none, now true"));
  EXPECT_THAT(warnings_of(both, "plain"),
              ::testing::ContainsRegex("intervals has no effect.*reverse has no effect"));

  write_packed(folder_ / "set", load(both), 1);
  EXPECT_THAT(make_source(load({}, "set"))->sample(0).origin, HasSubstr(" interval "));
  EXPECT_EQ(warnings_of(both, "set"), "");
}

TEST_F(FrameOrderKeys, ValuesThatCannotApplyGetAWarning) {
  EXPECT_EQ(warnings_of({"data.intervals=[1, 5]", "data.reverse=true"}), "");
  EXPECT_THAT(warnings_of({"data.intervals=[5, 6]"}), HasSubstr("6 is never used"));
  EXPECT_THAT(warnings_of({"data.frames=1", "data.reverse=true"}), HasSubstr("reverse has no use"));
  make_clip("a.png", "-f lavfi -i testsrc2=s=64x64 -frames:v 1");
  EXPECT_THAT(warnings_of({"data.intervals=[2]"}, "a.png"), HasSubstr("intervals has no use"));
  EXPECT_THAT(test::error_of([&] { load({"data.intervals=[2, 0]"}); }), HasSubstr("from 1 to"));
}

}  // namespace
}  // namespace oasis::train
#endif

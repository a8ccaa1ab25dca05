// Alternative spellings of oasis-infer's options.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <string>

#include "media/image/image_io.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace {

class OptionSpelling : public oasis::test::FolderTest {
 protected:
  void SetUp() override {
    std::filesystem::create_directory(folder_ / "in");
    // A static scene with new noise in every frame, which the stabiliser averages.
    std::minstd_rand random(1);
    std::uniform_real_distribution<float> noise(0.48F, 0.52F);
    for (int i = 0; i < 3; ++i) {
      oasis::media::Frame frame;
      frame.resize(32, 32);
      for (float& value : frame.rgb) value = noise(random);
      oasis::media::write_png(folder_ / "in" / (std::to_string(i) + ".png"), frame);
    }
  }

  /// The bytes of the video that a per-frame model produces with `option`.
  std::string upscaled_with(const std::string& option) const {
    const std::string command = oasis::test::forked(
        "oasis-infer in out.mkv --model oasis-student --device cpu --codec ffv1 --overwrite "
        "--offline --precision fp32 ");
    EXPECT_EQ(shell(command + option), 0) << said();
    return read_file("out.mkv");
  }
};

TEST_F(OptionSpelling, NoStabilizeMeansNoStabilise) {
  const std::string american = upscaled_with("--no-stabilize");
  EXPECT_TRUE(american == upscaled_with("--no-stabilise"));
  EXPECT_FALSE(american == upscaled_with(""));
}

}  // namespace

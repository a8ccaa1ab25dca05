// OASIS_ASSUME_CPU_BF16 in oasis-infer.
#include <gmock/gmock.h>

#include <string>

#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::jobs {
namespace {

class AssumedPrecision : public test::FolderTest {
 protected:
  AssumedPrecision() { make_clip("in.png", "-f lavfi -i testsrc2=size=32x24 -frames:v 1"); }

  int upscale(const std::string& assumed, const std::string& arguments) const {
    return shell("OASIS_ASSUME_CPU_BF16=" + assumed + " " +
                 test::forked("oasis-infer --model oasis-tiny --device cpu --offline in.png ") +
                 arguments);
  }
};

TEST_F(AssumedPrecision, ChoosesTheDefaultAndChangesNoExplicitResult) {
  ASSERT_EQ(upscale("0", "default0.png"), 0) << said();
  ASSERT_EQ(upscale("1", "default1.png"), 0) << said();
  ASSERT_EQ(upscale("1", "fp32.png --precision fp32"), 0) << said();
  ASSERT_EQ(upscale("0", "bf16.png --precision bf16"), 0) << said();
  const auto pixels = [&](const std::string& name) {
    EXPECT_EQ(shell(test::forked("ffmpeg -nostdin -v error -i ") + name + ".png -f md5 -"), 0)
        << said();
    return said();
  };
  EXPECT_EQ(pixels("default0"), pixels("fp32"));
  EXPECT_EQ(pixels("default1"), pixels("bf16"));
  EXPECT_NE(pixels("fp32"), pixels("bf16"));
}

TEST_F(AssumedPrecision, ABadValueIsAUsageError) {
  for (const char* arguments : {"out.png", "out.png --precision fp32"}) {
    EXPECT_EQ(upscale("bf16", arguments), 2) << arguments;
    EXPECT_THAT(said(), testing::HasSubstr("OASIS_ASSUME_CPU_BF16 is 'bf16': set it to 1 or 0"));
  }
}

}  // namespace
}  // namespace oasis::jobs

// The warning about kept frames that another build of the user's program has upscaled.
#include <gmock/gmock.h>

#include <string>

#include "infer/run/fingerprint.h"

namespace oasis::infer {
namespace {

std::string warning_for(const ModelRecord& model) {
  ::testing::internal::CaptureStderr();
  warn_of_changed_program("another program", model, "start again");
  return ::testing::internal::GetCapturedStderr();
}

TEST(ChangedProgram, IsNoConcernOfAModelWhoseOnlyUserCodeIsItsAdapter) {
  EXPECT_EQ(warning_for({.text = "model", .adapter = "summary"}), "");
  EXPECT_THAT(warning_for({.text = "model", .program = "this program", .adapter = "summary"}),
              ::testing::HasSubstr("this program has changed"));
}

}  // namespace
}  // namespace oasis::infer

// What oasis-train records for the sharing of a LoRA. tests/convert has the rules of merging.
#include <gmock/gmock.h>

#include <string>

#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

using LoraStages = SavedRuns;

TEST_F(LoraStages, ASecondStageAndItsCheckpointKnowTheFirst) {
  using ::testing::HasSubstr;
  const auto convert = [&](int status, const std::string& arguments) {
    return expect(status, "oasis-convert --quiet " + arguments);
  };
  // Last layers of zeros would keep every gradient from the LoRA.
  testing::wake_last_layer(folder_ / "start", "dit.safetensors", "head.");
  testing::wake_last_layer(folder_ / "start", "decoder.safetensors", "head.");
  train("--out one --set lora.rank=2");
  EXPECT_THAT(train("--out one --set lora.rank=4", 2), HasSubstr("--set start=one"));
  train("--out two --set lora.rank=4 --set start=one");
  const std::string checkpoint = "two/checkpoints/step-00000002";
  convert(0, "export --lora --model two --out a");
  convert(0, "export --lora --model " + checkpoint + " --out b");
  expect(0, "diff -r a b");
  EXPECT_EQ(convert(0, "merge --model start --lora one first"), "");
  EXPECT_EQ(convert(0, "merge --model first --lora " + checkpoint + " second"), "");
  EXPECT_THAT(convert(2, "merge --model " + checkpoint + " --lora one twice"),
              HasSubstr("already contains"));
}

}  // namespace
}  // namespace oasis::train

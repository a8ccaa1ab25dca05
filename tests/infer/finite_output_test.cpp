// A diverged model must cause an error, not black frames.
#include <gmock/gmock.h>
#include <torch/types.h>

#include <cmath>
#include <filesystem>

#include "checkpoint/safetensors.h"
#include "model/tiny_weights.h"
#include "support/folder_test.h"
#include "support/forked.h"

namespace oasis::infer {
namespace {

class DivergedModel : public test::FolderTest {
 protected:
  /// Writes a small Compact network in which the tensors `names` are filled with `value`.
  void write_model(const std::vector<std::string>& names, double value) const {
    auto weights =
        checkpoint::load_safetensors(test::write_tiny_compact(folder_ / "sound.safetensors", 4));
    for (const std::string& name : names)
      weights[name] = at::full_like(weights.at(name), value, at::kFloat);
    checkpoint::write_safetensors(folder_ / "diverged.safetensors", weights);
  }

  void expect_error(const std::string& output, const std::string& options, int code,
                    const std::string& message) const {
    const std::string input = output.ends_with(".png") ? "in.png" : "in.mp4";
    make_clip(input, "-f lavfi -i testsrc=s=32x24 -frames:v " +
                         std::string(input == "in.png" ? "1" : "3"));
    EXPECT_EQ(shell(test::forked("oasis-infer ") + input + " " + output +
                    " --model diverged.safetensors " + options),
              code);
    EXPECT_THAT(said(), ::testing::HasSubstr(message));
    EXPECT_FALSE(std::filesystem::exists(folder_ / output));
  }
};

TEST_F(DivergedModel, WithWeightsThatAreNotFiniteIsRefusedByTheTensorsName) {
  for (const double value : {std::nan(""), -HUGE_VAL}) {
    write_model({"body.2.bias"}, value);
    expect_error("out.mp4", "", 3, "not finite: body.2.bias");
  }
}

TEST_F(DivergedModel, WhoseOutputOverflowsInFp32IsAnError) {
  write_model({"body.0.weight", "body.2.weight"}, 1e30);
  expect_error("out.mp4", "--precision fp16", 1, "output is not finite");
  expect_error("out.png", "", 1, "output is not finite");
}

}  // namespace
}  // namespace oasis::infer

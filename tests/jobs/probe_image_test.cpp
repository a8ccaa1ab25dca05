// A weight file that garbles its input is reported, but still runs.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>

#include "../model/tiny_weights.h"
#include "model/realesrgan/convert.h"
#include "support/folder_test.h"
#include "support/forked.h"
#include "support/paths.h"

namespace oasis::jobs {
namespace {

class ProbeImage : public test::FolderTest {
 protected:
  void SetUp() override { make_clip("in.mkv", "-f lavfi -i testsrc2=s=16x16 -frames:v 2"); }

  /// Writes a x2 SPAN that repeats each pixel if its input is normalised to `range`.
  void write_span(const std::string& name, double range) const {
    checkpoint::StateDict weights;
    const auto add = [&](const std::string& conv, int out, int in, int side) {
      weights[conv + ".bias"] = at::zeros({out});
      return weights[conv + ".weight"] = at::zeros({out, in, side, side});
    };
    const at::Tensor identity = at::eye(3);
    add("conv_1.eval_conv", 3, 3, 3).select(3, 1).select(2, 1).copy_(identity / range);
    for (int i = 0; i < 18; ++i) {
      add(fmt::format("block_{}.c{}_r.eval_conv", i / 3 + 1, i % 3 + 1), 3, 3, 3);
    }
    add("conv_2.eval_conv", 3, 3, 3);
    add("conv_cat", 3, 12, 1).view({3, 12}).narrow(1, 0, 3).copy_(identity);
    add("upsampler.0", 12, 3, 3).select(3, 1).select(2, 1).copy_(identity.repeat_interleave(4, 0));
    weights["upsampler.0.bias"].fill_(0.43);
    checkpoint::write_safetensors(folder_ / name, weights);
  }

  std::string said_with(const std::string& model) const {
    EXPECT_EQ(
        shell(test::forked("oasis-infer in.mkv out.mkv --overwrite --quiet --model ") + model), 0)
        << said();
    return said();
  }
};

TEST_F(ProbeImage, ASpanOfAnotherInputRangeGivesOneWarning) {
  write_span("one.safetensors", 1);
  realesrgan::convert_realesrgan(folder_ / "one.safetensors", folder_ / "converted");
  for (const char* model : {"one.safetensors", "converted"}) {
    const std::string text = said_with(model);
    EXPECT_THAT(text, ::testing::HasSubstr("input range 1 instead of 255"));
    EXPECT_EQ(text.find("warning"), text.rfind("warning"));
  }
}

TEST_F(ProbeImage, OnlyUnrelatedResultsGiveAWarning) {
  write_span("usual.safetensors", 255);
  EXPECT_EQ(said_with("usual.safetensors"), "");
  EXPECT_EQ(said_with(test::source_dir() + "/models/oasis-student/network.safetensors"), "");
  checkpoint::write_safetensors(folder_ / "random.safetensors",
                                test::random_weights(realesrgan::compact_shapes(8, 3, 2), 3, 1));
  EXPECT_THAT(said_with("random.safetensors"), ::testing::HasSubstr("something unrelated"));
}

}  // namespace
}  // namespace oasis::jobs

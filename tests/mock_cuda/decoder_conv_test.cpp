// Tests which convolution algorithm the Wan decoder uses, in whole jobs and in split jobs.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class DecoderConv : public DryRun {
 protected:
  void SetUp() override {
    make_clip("in.mp4", "-f lavfi -i testsrc2=size=32x32 -frames:v 9");
    convert("init --size nano like");
    ASSERT_EQ(shell("sed -i 's/^decoder:.*/decoder: {kind: wan_vae, dim: 8, num_res_blocks: 1}/' "
                    "like/model.yaml"),
              0);
    convert("init --like like wan");
  }

  Outcome upscale(const std::string& options) const {
    return run("oasis-infer in.mp4 out.mkv --offline --overwrite --model wan " + options);
  }

  bool uses_winograd(const std::string& options) const {
    const Outcome outcome = upscale(options);
    EXPECT_TRUE(succeeded(outcome));
    EXPECT_GT(outcome.launches("norm_silu_kernel"), 0) << "the decoder did not run: " << options;
    return outcome.launches("winograd_between_kernel") > 0;
  }
};

TEST_F(DecoderConv, IsWinogradUnlessDirectOrFp32IsRequested) {
  EXPECT_TRUE(uses_winograd(""));
  EXPECT_FALSE(uses_winograd("--decoder-conv direct"));
  EXPECT_FALSE(uses_winograd("--decoder-conv winograd --precision fp32"));
}

TEST_F(DecoderConv, EvalUpscalesAgainWhenItChanges) {
  make_test_set();
  const std::string eval =
      "oasis-eval --model wan --offline --dataset set --output out --metrics psnr";
  const Outcome usual = run(eval), direct = run(eval + " --decoder-conv direct");
  ASSERT_TRUE(succeeded(usual));
  ASSERT_TRUE(succeeded(direct));
  EXPECT_GT(usual.launches("winograd_between_kernel"), 0);
  EXPECT_GT(direct.launches("norm_silu_kernel"), 0) << "the earlier output was kept";
  EXPECT_EQ(direct.launches("winograd_between_kernel"), 0);
}

TEST_F(DecoderConv, ThePartsOfAJobUseThatOfItsPlan) {
  ASSERT_TRUE(succeeded(upscale("--plan 1 --decoder-conv direct")));
  const Outcome refused = upscale("--part 1 --decoder-conv winograd");
  EXPECT_EQ(refused.status, 2);
  EXPECT_THAT(refused.output, HasSubstr("another decoder convolution (direct, now winograd)"));
  EXPECT_FALSE(uses_winograd("--part 1"));
}

TEST_F(DecoderConv, AJobThatAReleaseBeganStaysDirect) {
  ASSERT_TRUE(succeeded(upscale("--plan 1")));
  ASSERT_EQ(shell("grep -q '\"decoder convolution\": \"winograd\"' *.part.d/journal.json && "
                  "sed -i '/decoder convolution/d' *.part.d/journal.json"),
            0);
  EXPECT_FALSE(uses_winograd("--part 1"));
}

}  // namespace
}  // namespace mock

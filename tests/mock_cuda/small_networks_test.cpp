// Per-frame networks: their layout, fused kernels and precision.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;
using testing::Not;

using SmallNetworks = DryRun;

const std::string kUpscaleByStudent =
    "oasis-infer in.mp4 out.mp4 --offline --overwrite --model oasis-student --no-stabilise";

void expect_fused_in_16_bits(const Outcome& outcome) {
  ASSERT_TRUE(succeeded(outcome));
  const double convolutions = outcome.launches("cudnn conv");
  EXPECT_GT(convolutions, 0);
  EXPECT_EQ(outcome.launches("16 bit, channels last"), convolutions);
  EXPECT_EQ(outcome.launches("conv_epilogue_kernel"), convolutions);
  EXPECT_GT(outcome.launches("pixel_shuffle_kernel"), 0);
  EXPECT_GT(outcome.launches("add_cells_kernel"), 0);
}

TEST_F(SmallNetworks, ConvolveChannelsLastWithOneLaunchBehindEach) {
  const Outcome outcome = run(kUpscaleByStudent);
  expect_fused_in_16_bits(outcome);
  EXPECT_EQ(outcome.launches("replace_non_finite_kernel"), 0) << "bf16 needs no guard";
}

TEST_F(SmallNetworks, UseGuardedFp16OnTuring) {
  const Outcome outcome = run_on("t4", kUpscaleByStudent);
  expect_fused_in_16_bits(outcome);
  EXPECT_EQ(outcome.launches("replace_non_finite_kernel"),
            outcome.launches("pixel_shuffle_kernel"));
  EXPECT_THAT(outcome.output, Not(HasSubstr("overflow")));
  EXPECT_EQ(run_on("t4", kUpscaleByStudent + " --precision fp32").launches("16 bit"), 0);
}

TEST_F(SmallNetworks, AreEvaluatedInFp16OnTuringToo) {
  make_test_set();
  expect_fused_in_16_bits(
      run_on("t4",
             "oasis-eval --model oasis-student --offline --dataset set --output out --metrics psnr "
             "--color-fix auto"));
}

TEST_F(SmallNetworks, FinishInFp32AfterAnOverflow) {
  const Outcome outcome = run_on("t4", kUpscaleByStudent, "MOCK_CUDA_REAL=0");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("warning: oasis-student overflows in fp16"));
  EXPECT_EQ(outcome.launches("replace_non_finite_kernel"), 1);
}

TEST_F(SmallNetworks, TuringChecksOnlyItsOwnKernelsAndCanDoWithoutThem) {
  const Outcome outcome = run_on("t4", kUpscaleByStudent, "OASIS_SKIP_KERNEL_CHECK=0");
  ASSERT_TRUE(succeeded(outcome));
  for (const char* kernel : {"conv_epilogue", "pixel_shuffle", "overflow_guard", "yuv420",
                             "color_fix", "gelu", "window_attention", "routing_cells"}) {
    EXPECT_THAT(outcome.output, HasSubstr(std::string(kernel) + " failed its self-check"));
  }
  EXPECT_THAT(outcome.output, Not(HasSubstr("(error: ")));
  EXPECT_THAT(outcome.output, Not(HasSubstr("block_attention")));
  EXPECT_THAT(outcome.output, Not(HasSubstr("masked_attention")));
  EXPECT_EQ(outcome.launches("channels first"), 0);
}

}  // namespace
}  // namespace mock

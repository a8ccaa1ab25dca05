// Evaluation fits an 8 GB GPU at 4K.
#include "dry_run.h"

namespace mock {
namespace {

using EvalMemory = DryRun;

TEST_F(EvalMemory, TheWarpingErrorOf4kFramesFits8Gigabytes) {
  ASSERT_EQ(shell("\"$SOURCE/tests/mock_cuda/zero_weights\" weights && ffmpeg -nostdin -v error "
                  "-f lavfi -i color=size=3840x2160 -frames:v 5 -preset ultrafast 4k.mp4"),
            0);
  // The plain protocol takes the flow at full resolution.
  const Outcome outcome =
      run("oasis-eval --output 4k.mp4 --reference 4k.mp4 --weights weights --unchecked-weights "
          "--metrics ewarp,lpips,clipiqa",
          "MOCK_CUDA_VRAM_MIB=7600");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("cudnn conv2d forward"), 0);
}

TEST_F(EvalMemory, AModelAndTheMetricsShareOneGpu) {
  ASSERT_EQ(shell("\"$SOURCE/tests/mock_cuda/zero_weights\" weights && mkdir -p set/lq set/hq && "
                  "cp in.mp4 set/lq && cp in.mp4 set/hq"),
            0);
  const Outcome outcome =
      run("oasis-eval --model oasis-tiny --offline --dataset set --output out --weights weights "
          "--unchecked-weights --metrics psnr,lpips");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("modulated_norm_kernel"), 0);
  EXPECT_THAT(read_file("out/summary.csv"), testing::HasSubstr("psnr_rgb,lpips"));
}

}  // namespace
}  // namespace mock

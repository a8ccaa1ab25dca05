// Evaluation fits an 8 GB GPU at 4K.
#include <regex>
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using EvalMemory = DryRun;

TEST_F(EvalMemory, TheWarpingErrorOf4kFramesFits8Gigabytes) {
  link_zero_weights();
  make_clip("4k.mp4", "-f lavfi -i color=size=3840x2160 -frames:v 5 -preset ultrafast");
  // The plain protocol computes optical flow at full resolution.
  const Outcome outcome =
      run("oasis-eval --output 4k.mp4 --reference 4k.mp4 --weights weights --unchecked-weights "
          "--metrics ewarp,lpips,clipiqa",
          "MOCK_CUDA_VRAM_MIB=7600");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("cudnn conv2d forward"), 0);
}

TEST_F(EvalMemory, AModelAndTheMetricsShareOneGpu) {
  link_zero_weights();
  make_test_set();
  const Outcome outcome =
      run("oasis-eval --model oasis-tiny --offline --dataset set --output out --weights weights "
          "--unchecked-weights --metrics psnr,lpips");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_GT(outcome.launches("modulated_norm_kernel"), 0);
  EXPECT_THAT(read_file("out/summary.csv"), testing::HasSubstr("psnr_rgb,lpips"));
}

TEST_F(EvalMemory, PlansAsInferDoesFromTheSameOptions) {
  ASSERT_EQ(shell("mkdir -p set/lq && ffmpeg -nostdin -v error -f lavfi -i color=size=320x180 "
                  "-frames:v 2 -c:v ffv1 -pix_fmt bgr0 set/lq/a.mkv && mkdir set/hq && ffmpeg "
                  "-nostdin -v error -i set/lq/a.mkv -s 1280x720 -c:v ffv1 set/hq/a.mkv"),
            0);
  const auto run_with = [&](const std::string& command, int taken_mib) {
    return run(command + " --model oasis-tiny --offline --color-fix none",
               "MOCK_CUDA_VRAM_MIB=8192 MOCK_CUDA_TAKEN_MIB=" + std::to_string(taken_mib));
  };
  const auto plan_of = [](const Outcome& outcome) {
    EXPECT_TRUE(succeeded(outcome));
    std::smatch found;
    EXPECT_TRUE(std::regex_search(outcome.output, found, std::regex("plan: [^\n]*?; VRAM [^ ]*")))
        << outcome.output;
    return found.str();
  };
  const std::string infer = "oasis-infer set/lq/a.mkv out.mkv --overwrite --codec ffv1";
  const std::string eval = "oasis-eval --dataset set --output out --fresh --metrics psnr";

  const std::string tiled = plan_of(run_with(infer + " --chunk 33", 7500));
  EXPECT_THAT(tiled, testing::ContainsRegex("33 frames .* tiles"));
  EXPECT_EQ(plan_of(run_with(eval + " --chunk 33", 7500)), tiled);

  // With too little VRAM for 33 frames, the default chunk is shortened and an explicit one refused.
  const std::string shortened = plan_of(run_with(infer, 7645));
  EXPECT_THAT(shortened, testing::Not(testing::HasSubstr("33 frames")));
  EXPECT_EQ(plan_of(run_with(eval, 7645)), shortened);
  for (const std::string& command : {infer, eval}) {
    const Outcome refused = run_with(command + " --chunk 33", 7645);
    EXPECT_EQ(refused.status, 4) << refused.output;
    EXPECT_THAT(refused.output, testing::HasSubstr("use --chunk"));
  }
}

}  // namespace
}  // namespace mock

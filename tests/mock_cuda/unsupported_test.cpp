// GPUs and drivers that the build cannot use fully: the program says so and finishes the job.
#include "dry_run.h"

namespace mock {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class Unsupported : public DryRun {
 protected:
  void install_driver(const std::string& version) const {
    ASSERT_EQ(shell("mkdir -p bin && printf '#!/bin/sh\\necho " + version +
                    "\\n' > bin/nvidia-smi && chmod +x bin/nvidia-smi"),
              0);
  }
};

const std::string kUpscaleOnCpu = "oasis-infer in.mp4 out.mp4 --offline --model bicubic";

TEST_F(Unsupported, GpuWithoutCompiledKernelsUsesLibTorch) {
  if (OLDEST_ARCHITECTURE <= 80) GTEST_SKIP() << "this build has kernels for the oldest GPU";
  const Outcome outcome = run_on("a100", kUpscale);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("warning: this build has no CUDA kernels for Mock A100"));
  EXPECT_GT(outcome.launches("forward, 16 bit"), 0) << "bf16 does not depend on our kernels";
  EXPECT_GT(outcome.launches("cublas"), 0);
  EXPECT_EQ(outcome.custom_launches(), 0);
}

TEST_F(Unsupported, TuringRunsTheTransformerOnThePlainKernels) {
  const Outcome outcome = run_on("t4", kUpscale);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("older than Ampere"));
  EXPECT_GT(outcome.launches("cublas"), 0);
  for (const char* kernel : {"modulated_norm_kernel", "gelu_kernel", "window_forward"}) {
    EXPECT_GT(outcome.launches(kernel), 0) << kernel;
  }
  EXPECT_GT(outcome.launches("add_cells_kernel"), 0);
}

TEST_F(Unsupported, PascalLeavesTheWorkToTheCpu) {
  for (const std::string& command : {kUpscaleOnCpu, kRoute}) {
    const Outcome outcome = run_on("gtx1080", command);
    EXPECT_TRUE(succeeded(outcome));
    EXPECT_THAT(outcome.output, HasSubstr("too old for LibTorch"));
    EXPECT_EQ(outcome.total("launches"), 0);
  }
}

TEST_F(Unsupported, OldDriverIsExplained) {
  install_driver("550.163.01");
  const std::string old_driver = "MOCK_CUDA_DRIVER_CUDA=12040";
  const auto advice = AllOf(HasSubstr("NVIDIA driver 550.163.01 is too old"), HasSubstr("580"),
                            HasSubstr("Upgrade"), testing::Not(HasSubstr("Warning: CUDA init")));
  for (const std::string& command : {kUpscaleOnCpu, std::string("oasis-infer --doctor")}) {
    const Outcome outcome = run(command, old_driver);
    EXPECT_EQ(outcome.status, 0) << outcome.output;
    EXPECT_THAT(outcome.output, AllOf(advice, HasSubstr("The CPU is used until then")));
    EXPECT_EQ(outcome.total("launches"), 0);
  }
  EXPECT_TRUE(exists("out.mp4"));

  const Outcome insisted = run(kUpscale + " --device cuda", old_driver);
  EXPECT_EQ(insisted.status, 1);
  EXPECT_THAT(insisted.output, AllOf(advice, HasSubstr("--device cpu")));
}

TEST_F(Unsupported, TheDriverLibraryDecidesWhetherADriverIsTooOld) {
  install_driver("570.86.15");
  EXPECT_THAT(run("oasis-infer --doctor", "MOCK_CUDA_DRIVER_CUDA=12080").output,
              HasSubstr("cuda-compat-13-0"));
  const Outcome compatible = run(kUpscale);
  ASSERT_TRUE(succeeded(compatible));
  EXPECT_GT(compatible.total("launches"), 0);
  install_driver("580.65.06");
  EXPECT_THAT(run("oasis-infer --doctor", "MOCK_CUDA_DRIVER_CUDA=12080").output,
              HasSubstr("supports only CUDA 12.8"));
}

}  // namespace
}  // namespace mock

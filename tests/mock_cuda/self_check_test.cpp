// Tests the kernels' self-check. The mock computes nothing, so every kernel fails the check unless
// the check is skipped.
#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;
using testing::Not;

class SelfCheck : public DryRun {
 protected:
  Outcome run_checked(const std::string& command, const std::string& variables = "",
                      int gpus = 1) const {
    return run(command, "OASIS_SKIP_KERNEL_CHECK=0 " + variables, gpus);
  }

  /// Rewrites the cached verdicts as if only `kernel` had failed.
  void pass_all_but(const std::string& kernel) const {
    ASSERT_EQ(shell("sed -i -e 's/ failed: .*/ passed/' -e 's/^" + kernel + " passed/" + kernel +
                    " failed: planted/' cache/oasis/kernel-check/*.txt"),
              0);
  }
};

TEST_F(SelfCheck, WrongKernelsAreNamedAndReplaced) {
  const Outcome first = run_checked(kUpscale);
  ASSERT_TRUE(succeeded(first));
  for (const char* kernel :
       {"modulated_norm", "norm_rope", "gated_residual", "gelu", "norm_silu", "biased_residual",
        "window_attention", "block_attention", "masked_attention", "routing_cells"}) {
    EXPECT_THAT(first.output, HasSubstr(std::string("warning: CUDA kernel ") + kernel +
                                        " failed its self-check on cuda:0"));
  }
  EXPECT_THAT(first.output, Not(HasSubstr("(error: ")));
  EXPECT_EQ(first.launches("gelu_kernel"), 1) << "by the check alone";
  EXPECT_GT(first.launches("GeluCUDAKernelImpl"), 0);

  const auto expect_replaced = [&](const std::string& command) {
    const Outcome cached = run_checked(command);
    EXPECT_TRUE(succeeded(cached));
    EXPECT_THAT(cached.output, HasSubstr("failed its self-check"));
    EXPECT_GT(cached.total("launches"), 0) << command;
    EXPECT_EQ(cached.custom_launches(), 0) << command;
  };
  for (const std::string& command : {kUpscale, kTrain + " --set train.steps=1", kRoute}) {
    expect_replaced(command);
  }
  link_large_model("flashvsr-plus-turbo");
  expect_replaced(kBench + " --model model");
  link_large_model("wan-1.3b");
  write_mixed_heads(2);
  expect_replaced(kBench + " --model model --frames 5");
}

TEST_F(SelfCheck, OnlyTheFailedKernelIsReplacedUntilTheDriverChanges) {
  ASSERT_TRUE(succeeded(run_checked(kUpscale)));
  pass_all_but("norm_rope");
  const Outcome outcome = run_checked(kUpscale);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("norm_rope failed its self-check on cuda:0 (planted)"));
  EXPECT_THAT(outcome.output, Not(HasSubstr("gelu failed")));
  EXPECT_EQ(outcome.launches("norm_rope_kernel"), 0);
  for (const char* kernel :
       {"modulated_norm_kernel", "gated_residual_kernel", "gelu_kernel", "masked_forward"}) {
    EXPECT_GT(outcome.launches(kernel), 0) << kernel;
  }
  EXPECT_THAT(run_checked(kUpscale, "MOCK_CUDA_DRIVER_CUDA=13010").output,
              HasSubstr("gelu failed"));
}

TEST_F(SelfCheck, EachRankChecksItsOwnGpuOnce) {
  const Outcome outcome = run_checked(kTrain + " --set train.steps=2 --gpus 2", "", 2);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.launches("gelu_kernel"), 2);
  EXPECT_EQ(shell("test $(ls cache/oasis/kernel-check | wc -l) = 2"), 0);
}

TEST_F(SelfCheck, DoctorChecksAgainAndShowsTheResult) {
  ASSERT_TRUE(succeeded(run_checked("oasis-infer --doctor")));
  pass_all_but("gelu");
  const Outcome outcome = run_checked("oasis-infer --doctor");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("Mock RTX 4090 (compute capability"));
  EXPECT_THAT(outcome.output,
              testing::ContainsRegex("CUDA kernels +0 of [1-9][0-9] passed the self-check"
                                     "[^\n]*FAILED[^\n]*window_attention"));
}

TEST_F(SelfCheck, IsSkippedOnRequest) {
  const Outcome outcome = run("oasis-infer --doctor");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("not checked: OASIS_SKIP_KERNEL_CHECK is set"));
  EXPECT_EQ(outcome.launches("routing_cells"), 0);
  EXPECT_FALSE(exists("cache/oasis/kernel-check"));
}

TEST_F(SelfCheck, TheSwitchLaunchesNoCustomKernel) {
  for (const std::string& command : {kUpscale, kTrain + " --set train.steps=1", kRoute}) {
    const Outcome outcome = run(command, "OASIS_CUSTOM_KERNELS=off");
    EXPECT_TRUE(succeeded(outcome));
    EXPECT_GT(outcome.total("launches"), 0) << command;
    EXPECT_EQ(outcome.custom_launches(), 0) << command;
  }
  const Outcome doctor = run_checked("oasis-infer --doctor", "OASIS_CUSTOM_KERNELS=off");
  EXPECT_THAT(doctor.output, HasSubstr("not used: OASIS_CUSTOM_KERNELS is off"));
  EXPECT_EQ(doctor.custom_launches(), 0);
  EXPECT_FALSE(exists("cache/oasis/kernel-check"));
}

TEST_F(SelfCheck, NamedKernelsAreNeitherRunNorChecked) {
  const std::string names = "OASIS_CUSTOM_KERNELS=gelu,norm_rope";
  const Outcome outcome = run(kUpscale, names);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.launches("gelu_kernel") + outcome.launches("norm_rope_kernel"), 0);
  EXPECT_GT(outcome.launches("modulated_norm_kernel"), 0);
  const Outcome doctor = run_checked("oasis-infer --doctor", names);
  EXPECT_EQ(doctor.launches("gelu_kernel"), 0);
  EXPECT_THAT(doctor.output, HasSubstr("switched off by OASIS_CUSTOM_KERNELS: gelu,norm_rope"));
}

TEST_F(SelfCheck, AMisspeltSwitchIsRefused) {
  const Outcome outcome = run(kUpscale, "OASIS_CUSTOM_KERNELS=gelu,of");
  EXPECT_EQ(outcome.status, 2);
  EXPECT_THAT(outcome.output, HasSubstr("there is no kernel 'of'; set it to on, off, or"));
}

}  // namespace
}  // namespace mock

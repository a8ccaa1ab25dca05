// Tests the comparison of the GPU with the CPU in `oasis-infer --doctor`.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;
using testing::Not;

class Doctor : public DryRun {
 protected:
  /// Returns the output under the mock that computes values. The exit status must be 0.
  std::string diagnose(const std::string& variables, const std::string& options = "") const {
    const Outcome outcome =
        run_on("--values rtx3060", "oasis-infer --doctor " + options,
               variables + " MOCK_CUDA_ARCH=" + std::to_string(OLDEST_ARCHITECTURE));
    EXPECT_TRUE(succeeded(outcome));
    return outcome.output;
  }
};

TEST_F(Doctor, AcceptsACorrectGpu) {
  const std::string output = diagnose("");
  EXPECT_THAT(output, testing::ContainsRegex("GPU against CPU +RMS difference 0\\.[0-9]*[1-9]"));
  EXPECT_THAT(output, Not(HasSubstr("warning")));
}

TEST_F(Doctor, AcceptsAModelThatEstimatesMotion) {
  EXPECT_THAT(diagnose("", "--model oasis-tiny --precision fp32"), HasSubstr("RMS difference 0.0"));
}

TEST_F(Doctor, WarnsOfAWrongResult) {
  EXPECT_THAT(diagnose("MOCK_VALUES_DROP=gated_residual"),
              testing::ContainsRegex("warning: the GPU's result .*OASIS_CUSTOM_KERNELS=off"));
}

TEST_F(Doctor, SaysWhenTheModelDoesNotFitInRam) {
  const Outcome outcome = run("oasis-infer --doctor", "MOCK_CUDA_HOST_GB=3");
  EXPECT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, testing::ContainsRegex("GPU against CPU +skipped: .* of RAM"));
}

}  // namespace
}  // namespace mock

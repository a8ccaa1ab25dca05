// Memory plans on a GPU that shares the host's RAM, as on a DGX Spark.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class SharedRam : public DryRun {
 protected:
  /// Runs `command` on a host whose page cache fills all RAM that is not in use.
  Outcome run_with(const std::string& gigabytes, const std::string& command) const {
    return run_on("gb10", command,
                  "MOCK_CUDA_ARCH=" + std::to_string(OLDEST_ARCHITECTURE) +
                      " MOCK_CUDA_HOST_GB=" + gigabytes + " MOCK_CUDA_CACHED_GB=" + gigabytes);
  }
};

TEST_F(SharedRam, InferenceCountsThePageCacheAsFree) {
  const Outcome outcome = run_with("128", kUpscale);
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_EQ(outcome.peak("out-of-memory errors"), 0);
  EXPECT_THAT(outcome.output, HasSubstr("untiled"));
  EXPECT_THAT(outcome.output, HasSubstr("from the same memory"));
}

TEST_F(SharedRam, ALimitOnRamAlsoLimitsTheGpu) {
  const Outcome outcome = run_with("128", kUpscale + " --max-memory 5GB");
  EXPECT_EQ(outcome.status, 4);
  EXPECT_THAT(outcome.output, HasSubstr("of shared RAM"));
  EXPECT_THAT(outcome.output, HasSubstr("raise --max-memory"));
}

TEST_F(SharedRam, TrainingCountsThePageCacheAsFree) {
  const Outcome outcome = run_with("128", kTrain + " --set train.steps=1");
  ASSERT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("optimizer state on the GPU"));
  EXPECT_THAT(outcome.output, HasSubstr("from the same memory"));
}

}  // namespace
}  // namespace mock

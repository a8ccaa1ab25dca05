// Upscaling with an adapter that was trained on the CPU.
#include <string>

#include "dry_run.h"

namespace mock {
namespace {

using testing::HasSubstr;

class TrainedAdapter : public DryRun {
 protected:
  void SetUp() override {
    DryRun::SetUp();
    ASSERT_EQ(shell("adapter_trainer" + kTrain.substr(kTrain.find(' ')) + kPlainData +
                    " --device cpu --set train.steps=1 --set batch.global=1 --set data.frames=5 "
                    "--set adapter.name=wide"),
              0)
        << said();
  }

  Outcome upscale(const std::string& variables) const {
    return run("adapter_trainer infer in.mp4 out.mp4 --offline --overwrite --model run", variables);
  }
};

TEST_F(TrainedAdapter, IsNotRefusedAsEditedInADryRun) {
  const Outcome outcome = upscale("");
  EXPECT_TRUE(succeeded(outcome));
  EXPECT_THAT(outcome.output, HasSubstr("not checked for edits of its code: a dry run"));
}

TEST_F(TrainedAdapter, GetsSmallerTilesOnlyWhileCudnnLacksItsWorkspace) {
  // The convolution's output fits, but not its workspace as well.
  const std::string tight = "MOCK_CUDNN_WORKSPACE=1 MOCK_CUDA_VRAM_MIB=3000";
  const Outcome outcome = upscale(tight);
  EXPECT_EQ(outcome.status, 0) << outcome.output;
  EXPECT_THAT(outcome.problems, testing::Contains(HasSubstr("unable to find an engine")));
  EXPECT_THAT(outcome.output, HasSubstr("out of memory: continuing with"));

  const Outcome unsupported = upscale(tight + " NO_ENGINE=1");
  EXPECT_EQ(unsupported.status, 1) << unsupported.output;
  EXPECT_THAT(unsupported.output, HasSubstr("out of memory: continuing with"));
}

}  // namespace
}  // namespace mock

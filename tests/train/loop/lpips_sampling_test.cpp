#include "train/lpips_sampling.h"

#include "../small_run.h"
#include "../train_program.h"

namespace oasis::train {
namespace {

TEST(LpipsSampling, TakesEvenlySpacedFramesAndACropOfEachSample) {
  const at::Tensor video = at::rand({2, 3, 9, 40, 64});
  LossConfig config;
  EXPECT_TRUE(sample_for_lpips(config, video, {}).is_same(video));
  config.lpips_frames = 3;
  config.lpips_crop = 48;
  const at::Tensor seen = sample_for_lpips(config, video, {{7, 5, 16, 0}, {9, 0, 18, 0}});
  EXPECT_TRUE(seen[0].equal(video[0].index_select(1, at::tensor({7, 1, 4})).narrow(3, 16, 48)));
  EXPECT_TRUE(seen[1].equal(video[1].index_select(1, at::tensor({0, 3, 6})).narrow(3, 1, 48)));
}

#ifdef OASIS_WITH_MEDIA
using SampledLpips = TrainProgram;

TEST_F(SampledLpips, ResumesToTheSameBitsAndAgreesBetweenRanks) {
  testing::write_lpips(folder_);
  const auto train = [this](const std::string& output, const Arguments& more) {
    Arguments arguments;
    for (const std::string& setting :
         Arguments{"loss.lpips=alex", "data.frames=5", "loss.lpips_frames=2", "loss.lpips_crop=32",
                   "loss.pixel=off", "loss.gradient=off", "train.steps=3",
                   "loss.lpips_trunk=" + (folder_ / "trunk.safetensors").string(),
                   "loss.lpips_linear=" + (folder_ / "linear.safetensors").string()}) {
      arguments.insert(arguments.end(), {"--set", setting});
    }
    arguments.insert(arguments.end(), more.begin(), more.end());
    ASSERT_EQ(run(output, arguments), 0) << log(output);
  };
  train("whole", {});
  train("resumed", {"--set", "train.steps=1"});
  train("resumed", {"--resume"});
  expect_same_model("whole", "resumed");

  train("one_frame", {"--set", "loss.lpips_frames=1"});
  EXPECT_GT(distance("whole", "one_frame"), 1e-4);
  world_ = 2;
  train("ranks", {});
  EXPECT_LT(distance("whole", "ranks"), 1e-6);
}
#endif

}  // namespace
}  // namespace oasis::train

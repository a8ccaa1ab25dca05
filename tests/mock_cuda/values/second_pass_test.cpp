#include "train/loop/second_pass.h"

#include "oasis/core/device.h"

namespace oasis::train::testing {
namespace {

using GpuSecondPass = SecondPass;

TEST_F(GpuSecondPass, CheckpointingAndOffloadingGiveTheGradientOfTheCpu) {
  const at::Tensor expected = gradient(chained_loss);
  config_.recompute = Recompute::dit;
  config_.offload = Offload::on;
  EXPECT_LT(relative_error(gradient(chained_loss, parse_device("cuda")), expected), 0.01);
}

TEST_F(GpuSecondPass, AlternatingWithACriticGivesTheGradientOfTheCpu) {
  config_.loss.adversarial = 0.1;
  config_.loss.discriminator = 4;
  config_.optimizer.critic = CriticOptions{.rate = 0.1, .updates = 2};
  const at::Tensor expected = gradient(chained_loss);
  config_.offload = Offload::on;
  EXPECT_LT(relative_error(gradient(chained_loss, parse_device("cuda")), expected), 0.01);
}

}  // namespace
}  // namespace oasis::train::testing

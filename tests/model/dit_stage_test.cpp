#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "core/work_stage.h"
#include "model/oasis/initialise_model.h"
#include "oasis/model/wan_dit.h"

namespace oasis::model {
namespace {

TEST(DitStage, ProgressKnowsTheBlock) {
  const at::NoGradGuard no_grad;
  WanDitConfig config = tiny_description().dit;
  config.layers = 2;
  WanDit dit(config, at::kFloat);
  dit.reset_parameters(1);
  std::vector<std::string> stages;
  dit.set_attention_observer([&](std::int64_t, const at::Tensor&, const at::Tensor&) {
    stages.push_back(WorkStage::describe());
  });
  const at::Tensor latent = at::ones({1, config.in_channels, 1, 4, 4});
  const at::Tensor prompt = at::zeros({0, config.text_dim});
  dit.forward(latent, 799, prompt);
  dit.fold_conditioning(799, prompt);
  dit.forward_folded(latent);
  EXPECT_THAT(stages, ::testing::ElementsAre("DiT block 1/2", "DiT block 2/2", "DiT block 1/2",
                                             "DiT block 2/2"));
  EXPECT_EQ(WorkStage::describe(), "");
}

}  // namespace
}  // namespace oasis::model

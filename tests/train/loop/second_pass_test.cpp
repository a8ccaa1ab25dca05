#include "second_pass.h"

#include <torch/csrc/autograd/function.h>

#include "on_ranks.h"

namespace oasis::train::testing {
namespace {

int count_checkpointed_blocks(const at::Tensor& output) {
  std::set<const torch::autograd::Node*> seen;
  const std::function<int(const torch::autograd::Node*)> visit = [&](const auto* node) {
    if (node == nullptr || !seen.insert(node).second) return 0;
    int count = node->name().find("Recomputed") == std::string::npos ? 0 : 1;
    for (const auto& edge : node->next_edges()) count += visit(edge.function.get());
    return count;
  };
  return visit(output.grad_fn().get());
}

TEST_F(SecondPass, TwoRanksWithCheckpointingGiveTheGradientOfOneWithout) {
  const at::Tensor expected = gradient(chained_loss);
  config_.recompute = Recompute::dit;
  const Loss loss = [](const LossInputs& in) {
    at::Tensor value = chained_loss(in);
    EXPECT_EQ(count_checkpointed_blocks(value), 2);
    return value;
  };
  const auto work = [&](const auto& comm) { return gradient(loss, c10::kCPU, comm); };
  EXPECT_LT(relative_error(on_ranks(2, work), expected), 1e-5);
}

TEST_F(SecondPass, AtTheModelsTimestepItEqualsTheFirstPass) {
  const model::ModelDescription about = smallest_model();
  const Loss first = [](const LossInputs& in) { return in.latent.square().mean(); };
  const Loss second = [&about](const LossInputs& in) {
    const at::Tensor velocity = in.velocity(in.lq_latent, at::full({2}, about.timestep));
    return (in.lq_latent - about.sigma * velocity).square().mean();
  };
  EXPECT_LT(relative_error(gradient(second), gradient(first)), 1e-4);
}

TEST_F(SecondPass, FramesAreDecodedOnlyIfTheLossNeedsThem) {
  for (const bool frames : {false, true}) {
    config_.needs.frames = frames;
    gradient([frames](const LossInputs& in) {
      EXPECT_EQ(in.video.defined(), frames);
      return chained_loss(in);
    });
  }
}

}  // namespace
}  // namespace oasis::train::testing

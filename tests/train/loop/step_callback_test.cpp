// What `Extensions::on_step` learns of the validations.
#include <gmock/gmock.h>

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "on_ranks.h"
#include "toy_run.h"
#include "train/loop/training_loop.h"

namespace oasis::train::testing {
namespace {

using StepCallback = ToyRun;

TEST_F(StepCallback, GetsTheScoresOfItsStepOnEveryRankAndCanStopOnThem) {
  const auto sum = [](const LossInputs& in) { return in.latent.sum(); };
  const Extensions toy = with_terms({make_loss_term("sum", 1, sum)});
  const TrainConfig config = load_train_config(file_, {"train.steps=9", "train.validate_every=2"},
                                               ConfigUse::training, supplied_by(toy));
  std::vector<std::int64_t> validated;
  const Validation validation = [&](TrainableModel& /*model*/, std::int64_t step) {
    if (step == 0) return ValidationResult();
    validated.push_back(step);
    const double score = 0.1 * static_cast<double>(step);
    return ValidationResult{score, {{"validation/psnr", score}}};
  };
  on_ranks(2, [&](const std::shared_ptr<Comm>& comm) {
    std::map<std::int64_t, double> scores;
    Extensions extensions = toy;
    extensions.on_step = [&scores](StepInfo& info) {
      if (!info.values.contains("validation/psnr")) return;
      scores[info.step] = info.values.at("validation/psnr");
      info.stop = info.rank == 1 && scores[info.step] > 0.3;
    };
    EXPECT_EQ(Trainer(config, small_waves(), c10::kCPU, comm, validation, extensions).run().step,
              4);
    EXPECT_EQ(scores, (std::map<std::int64_t, double>{{2, 0.2}, {4, 0.4}}));
    return at::Tensor();
  });
  EXPECT_THAT(validated, ::testing::ElementsAre(2, 4));
  EXPECT_THAT(checkpoint_steps(folder_ / "run/checkpoints"), ::testing::ElementsAre(4));
}

}  // namespace
}  // namespace oasis::train::testing

#include <gmock/gmock.h>
#include <torch/nn/utils/clip_grad.h>
#include <torch/optim/adamw.h>

#include <algorithm>

#include "on_ranks.h"
#include "support/error_of.h"
#include "toy_run.h"
#include "train/loop/train_step.h"
#include "train/loop/training_loop.h"
#include "train/parameter_groups.h"

namespace oasis::train::testing {
namespace {

class Critic : public ToyRun {
 protected:
  /// Its gradient is clipped in some steps and not in others.
  static at::Tensor loss_of(const at::Tensor& weight, std::int64_t step) {
    return (weight + step).sin().sum() * (step % 2 == 0 ? 0.1 : 2.0);
  }

  /// The model's gradient is NaN in the steps from `first` to `last`, counted from 1.
  static Extensions with_critic(std::int64_t first = 0, std::int64_t last = 0) {
    const auto loss = [=](const LossInputs& in, const at::Tensor& weight) {
      EXPECT_EQ(in.latent.requires_grad(), in.updates_model);
      const double factor = in.step + 1 >= first && in.step + 1 <= last ? NAN : 1;
      return factor * loss_of(in.latent, in.step) + loss_of(weight, in.step);
    };
    return with_terms({std::make_shared<ToyCritic>("critic", toy_weight(2, 7), loss)});
  }

  /// Returns the model, the critic and their EMAs after twelve steps of LibTorch's own optimizers.
  static at::Tensor reference() {
    const at::Tensor model = toy_weight(3, 3), critic = toy_weight(2, 7),
                     ema = model.detach().clone(), critic_ema = critic.detach().clone();
    torch::optim::AdamW of_model(std::vector{model}), of_critic(std::vector{critic});
    for (int step = 0, model_updates = 0; step < 12; ++step) {
      const auto update = [step](torch::optim::AdamW& optimizer, const at::Tensor& weight,
                                 double lr) {
        optimizer.param_groups()[0].options().set_lr(lr * (1 - step / 12.0));
        optimizer.zero_grad();
        loss_of(weight, step).backward();
        torch::nn::utils::clip_grad_norm_(weight, 1);
        optimizer.step();
      };
      update(of_critic, critic, 0.05);
      critic_ema.lerp_(critic.detach(), std::max(0.5, 10.0 / (step + 11)));
      if (step % 3 != 2) continue;
      update(of_model, model, 0.01);
      ema.lerp_(model.detach(), 10.0 / (++model_updates + 10));
    }
    return at::cat({model.flatten(), ema.flatten(), critic.flatten(), critic_ema.flatten()})
        .detach();
  }

  static at::Tensor result_of(const AdamW& optimizer) {
    const auto master = optimizer.gather("master"), ema = optimizer.gather("ema");
    if (master.empty()) return {};
    return at::cat({master.at("toy.weight").flatten(), ema.at("toy.weight").flatten(),
                    master.at("critic.weight").flatten(), ema.at("critic.weight").flatten()});
  }

  std::vector<std::int64_t> saved_steps() const {
    return checkpoint_steps(folder_ / "run/checkpoints");
  }

  TrainConfig config_ =
      load_train_config(file_,
                        {"train.steps=12", "optimizer.schedule=linear", "optimizer.critic_lr=0.05",
                         "optimizer.critic_updates=3"},
                        ConfigUse::training, supplied_by(with_critic()));
};

TEST_F(Critic, TwelveStepsMatchTwoPlainOptimizers) {
  const auto work = [this](const std::shared_ptr<Comm>& comm) {
    TrainStep training(config_, std::make_shared<WavesSource>(), c10::kCPU, comm, with_critic());
    training.start_loader(0);
    for (int step = 0; step < 12; ++step) training.run(step, 0);
    return result_of(training.optimizer());
  };
  for (const Offload offload : {Offload::off, Offload::on}) {
    config_.offload = offload;
    for (const int world : {1, 2}) {
      EXPECT_TRUE(at::allclose(on_ranks(world, work), reference(), 0, 5e-6)) << world;
    }
  }
}

TEST_F(Critic, AParameterIsSkippedOnlyIfNoRankUsesIt) {
  config_.optimizer.critic->updates = 1;
  config_.optimizer.rate.shape = RateShape::constant;
  config_.optimizer.weight_decay = 0;
  const at::Tensor start = toy_weight(2, 7).detach();
  const at::Tensor trained = on_ranks(2, [this](const std::shared_ptr<Comm>& comm) {
    const auto loss = [rank = comm->rank()](const LossInputs& in, const at::Tensor& weight) {
      return in.step == 2 && rank == 1 ? in.latent.sum() + weight.sum() : in.latent.sum();
    };
    const at::Tensor weight = toy_weight(2, 7);
    TrainStep training(config_, std::make_shared<WavesSource>(), c10::kCPU, comm,
                       with_terms({std::make_shared<ToyCritic>("critic", weight, loss)}));
    training.start_loader(0);
    for (int step = 0; step < 4; ++step) training.run(step, 0);
    return weight.detach();
  });
  // Adam's first update has the size of the learning rate.
  EXPECT_TRUE(at::allclose(trained, start - 0.05, 0, 1e-6));
}

TEST_F(Critic, ADryRunReportsOneNonFiniteGradient) {
  EXPECT_TRUE(open_run(with_critic()).dry_run().finite);
  EXPECT_FALSE(open_run(with_critic(2, 2)).dry_run().finite);
}

TEST_F(Critic, TheBoundaryMayLieAnywhereInAWindow) {
  for (const std::int64_t window : {1, 4, 9}) {
    const auto work = [&](const std::shared_ptr<Comm>& comm) {
      const at::Tensor model = toy_weight(3, 3), critic = toy_weight(2, 7);
      const AdamW::Parameters both = {{"toy.weight", model}, {"critic.weight", critic}};
      AdamW optimizer(both, assign_update_rules(both, config_.optimizer, 1), config_.optimizer,
                      comm, {.offload = true, .window = window});
      GradientBuckets gradients(both, comm);
      for (int step = 0; step < 12; ++step) {
        gradients.begin(true, true);
        (loss_of(model, step) + loss_of(critic, step)).backward();
        optimizer.step(gradients.finish());
      }
      return result_of(optimizer);
    };
    EXPECT_TRUE(at::allclose(on_ranks(2, work), reference(), 0, 5e-6)) << window;
  }
}

TEST_F(Critic, ASingleSavedUpdateCountServesBothGroups) {
  open_run(with_critic(), {"train.steps=3"}).run();
  for (const char* steps : {"train.steps=4", "train.steps=6"}) {
    Trainer trainer = open_run(with_critic(), {steps, "optimizer.critic_updates=3"});
    ASSERT_TRUE(trainer.resume());
    trainer.run();
  }
  const auto shard = read_checkpoint(folder_ / "run/checkpoints" / checkpoint_name(6)).shards[0];
  EXPECT_EQ(shard.at("updates").item<int>(), 4);
  EXPECT_EQ(shard.at("critic_updates").item<int>(), 6);
}

TEST_F(Critic, ItsStepsDoNotHideADivergedModel) {
  Extensions extensions = with_critic(4, 1000);
  std::int64_t last = 0;
  extensions.on_step = [&last](StepInfo& info) { last = info.step; };
  Trainer trainer =
      open_run(extensions, {"train.steps=30", "train.save_every=7", "train.stop_after_skipped=3",
                            "optimizer.critic_updates=3"});
  EXPECT_THAT(test::error_of([&] { trainer.run(); }), ::testing::HasSubstr("diverged"));
  EXPECT_EQ(last, 11);  // The updates of steps 6, 9 and 12 were skipped.
  EXPECT_THAT(saved_steps(), ::testing::IsEmpty());
}

TEST_F(Critic, ARunThatEndsAfterASkippedUpdateIsSavedOnlyIfTheModelRecovers) {
  const Overrides settings = {"train.steps=4", "optimizer.critic_updates=3"};
  EXPECT_THAT(test::error_of([&] { open_run(with_critic(3, 1000), settings).run(); }),
              ::testing::HasSubstr("diverged"));
  EXPECT_EQ(open_run(with_critic(3, 3), settings).run().skipped, 1);
  EXPECT_THAT(saved_steps(), ::testing::ElementsAre(4));
}

TEST_F(Critic, ItsSettingsNeedALossWithParameters) {
  EXPECT_THAT(test::error_of([&] { open_run(with_terms({}), {"optimizer.critic_lr=0.1"}); }),
              ::testing::HasSubstr("need a loss with parameters"));
  EXPECT_NO_THROW(open_run(with_terms({}), {"optimizer.critic_lr=off"}));
}

}  // namespace
}  // namespace oasis::train::testing

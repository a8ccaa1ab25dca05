// What a step of the critic alone computes and reports, and what becomes of the critic.
#include <gmock/gmock.h>

#include "oasis/checkpoint/weights_file.h"
#include "support/files.h"
#include "toy_run.h"
#include "train/loop/training_loop.h"

namespace oasis::train::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Trains a small OASIS with a Wan VAE. The model moves in every third step.
class CriticSteps : public ToyRun {
 protected:
  CriticSteps() { model::initialise_model_folder(folder_ / "start", smallest_with_vae(), 3); }

  Trainer open_oasis(const std::string& output, Extensions extensions, Overrides settings) const {
    extensions.samples = small_waves();
    settings.insert(
        settings.begin(),
        {"output=" + (folder_ / output).string(), "start=" + (folder_ / "start").string(),
         "head_map=all_global", "projector_init=keep", "batch.global=1", "train.steps=4",
         "optimizer.critic_updates=3"});
    return open_run(extensions, settings);
  }

  /// A critic on the target latent, which appends each call's inputs to `seen_`.
  Extensions latent_critic(const ExtensionNeeds& needs) {
    const auto loss = [this](const LossInputs& in, const at::Tensor& weight) {
      seen_.push_back({in.updates_model, in.video.defined()});
      return weight.mean() * (in.latent - in.target_latent).square().mean();
    };
    const auto critic = std::make_shared<ToyCritic>("critic", toy_weight(2, 7), loss);
    return {.losses = [critic](c10::Device) { return LossTerms{critic}; },
            .configure = [needs](const CustomSettings&) { return needs; }};
  }

  std::vector<std::string> losses_of_step(const std::string& output, std::int64_t step) const {
    std::vector<std::string> names;
    for (const auto& [name, curve] : read_curves(folder_ / output)) {
      if (name.starts_with("loss") && std::ranges::count(curve, step, &Curve::value_type::first)) {
        names.push_back(name);
      }
    }
    return names;
  }

  struct Seen {
    bool updates_model, has_video;
  };
  std::vector<Seen> seen_;
  const Overrides patch_gan_ = {"loss.pixel=mse", "loss.adversarial=0.1", "loss.discriminator=4",
                                "loss.warp=0.1", "loss.flow=dis"};
};

TEST_F(CriticSteps, SkipTheModelsLossesWithOrWithoutACallback) {
  open_oasis("plain", {}, patch_gan_).run();
  open_oasis("watched", {.on_step = [](StepInfo&) {}}, patch_gan_).run();
  EXPECT_THAT(losses_of_step("plain", 2), ElementsAre("loss/discriminator"));
  EXPECT_EQ(losses_of_step("plain", 3).size(), 7U);
  EXPECT_EQ(read_file("watched/log.csv"), read_file("plain/log.csv"));
  for (const std::string file : {"/model/dit.safetensors", "/critic.safetensors"}) {
    EXPECT_FALSE(read_file("plain" + file).empty());
    EXPECT_TRUE(read_file("plain" + file) == read_file("watched" + file)) << file;
  }
}

TEST_F(CriticSteps, OfALatentCriticDoNotDecode) {
  open_oasis("run", latent_critic({.frames = false}), {"loss.pixel=mse"}).run();
  ASSERT_EQ(seen_.size(), 4U);
  for (const Seen& step : seen_) EXPECT_EQ(step.has_video, step.updates_model);
}

TEST_F(CriticSteps, LeaveTheModelsLatestLossAsTheResultAlsoAfterAResume) {
  const double loss = open_oasis("run", latent_critic({}), {}).run().last_loss;
  const Curve logged = read_curves(folder_ / "run")["loss"];
  ASSERT_EQ(logged.size(), 1U);
  EXPECT_NEAR(loss, logged.front().second, 1e-5 * loss);
  Trainer resumed = open_oasis("run", latent_critic({}), {"train.steps=5"});
  ASSERT_TRUE(resumed.resume());
  EXPECT_NEAR(resumed.run().last_loss, loss, 1e-5 * loss);
}

TEST_F(CriticSteps, ADryRunTimesBothKindsAndWarmsUpWithTheModels) {
  open_oasis("run", latent_critic({}), {"train.steps=100", "optimizer.critic_updates=50"})
      .dry_run();
  EXPECT_TRUE(seen_.at(0).updates_model);
  EXPECT_EQ(std::ranges::count(seen_, true, &Seen::updates_model), 4);
  EXPECT_EQ(std::ranges::count(seen_, false, &Seen::updates_model), 3);
}

TEST_F(CriticSteps, ARunWithoutAnUpdateOfTheModelIsWarnedOf) {
  for (const int steps : {2, 3}) {
    ::testing::internal::CaptureStderr();
    open_oasis("run", latent_critic({}), {"train.steps=" + std::to_string(steps)});
    const std::string said = ::testing::internal::GetCapturedStderr();
    EXPECT_EQ(said.find("its first update is in step 3") != std::string::npos, steps == 2) << said;
  }
}

TEST_F(CriticSteps, TheTargetLatentCanBeRequestedAndItsAbsenceIsNamed) {
  open_oasis("asked", latent_critic({.target_latent = true}), {"loss.latent=off"}).run();
  EXPECT_THAT(losses_of_step("asked", 3), ElementsAre("loss", "loss/critic"));
  EXPECT_THAT([&] { open_oasis("not", latent_critic({}), {"loss.latent=off"}).run(); },
              ::testing::ThrowsMessage<c10::Error>(HasSubstr(
                  "ToyCritic' failed, and these of its inputs are undefined: target_latent")));
}

TEST_F(CriticSteps, TheCriticIsNotInTheModelAndCanStartTheNextStage) {
  const auto with_critic = [](const at::Tensor& weight) {
    const auto loss = [](const LossInputs& in, const at::Tensor& own) {
      return own.square().sum() + in.latent.sum();
    };
    return with_terms({std::make_shared<ToyCritic>("critic", weight, loss)});
  };
  const at::Tensor first = toy_weight(2, 7), second = toy_weight(2, 7);
  open_run(with_critic(first)).run();
  for (const char* file : {"weights.safetensors", "weights_ema.safetensors"}) {
    EXPECT_THAT(checkpoint::load_weights(folder_ / "run/model" / file),
                ElementsAre(::testing::Key("toy.weight")));
  }
  ASSERT_FALSE(at::equal(second, first));
  checkpoint::load_strictly({{"critic.weight", second}},
                            checkpoint::load_weights(folder_ / "run/critic.safetensors"), "critic");
  EXPECT_TRUE(at::equal(second, first));
}

}  // namespace
}  // namespace oasis::train::testing

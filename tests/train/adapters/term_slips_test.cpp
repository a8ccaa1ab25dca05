// Ordinary mistakes in a custom loss term are harmless, or get a warning that names the term.
#include <gmock/gmock.h>
#include <torch/autograd.h>

#include "adapters_fixture.h"
#include "train/run/training_log.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;

class TermSlips : public Adapters {
 protected:
  std::string log_with(const std::string& name, const LossTerms& terms,
                       const Overrides& more = {}) {
    extensions_.losses = [terms](c10::Device) { return terms; };
    return log_of(name, more);
  }
};

TEST_F(TermSlips, InPlaceChangesStayInTheTerm) {
  const auto careless = make_loss_term("careless", 0, [](const LossInputs& in) {
    for (const at::Tensor& input : {in.video, in.hq, in.lq, in.latent, in.lq_latent}) input.add_(1);
    return at::zeros({});
  });
  const auto later = make_loss_term("later", 1, [](const LossInputs& in) {
    return in.video.mean() + in.hq.mean() + in.lq.mean() + in.latent.mean() + in.lq_latent.mean();
  });
  log_with("sound", {later});
  log_with("run", {careless, later});
  for (const char* curve : {"loss", "gain_db", "loss/later"}) {
    EXPECT_EQ(read_curves(folder_ / "run").at(curve), read_curves(folder_ / "sound").at(curve));
  }
}

TEST_F(TermSlips, OneInputCanBeDifferentiatedByAnother) {
  const auto slope = [](const at::Tensor& output, const at::Tensor& input) {
    return torch::autograd::grad({output.square().sum()}, {input}, {}, true)[0].norm();
  };
  const auto term = make_loss_term("slopes", 0, [&](const LossInputs& in) {
    return slope(in.video, in.latent) * slope(in.latent, in.lq_latent);
  });
  log_with("run", {term});
  EXPECT_GT(read_curves(folder_ / "run").at("loss/slopes").front().second, 0);
}

TEST_F(TermSlips, AHookSeesTheGradientOfTheWholeLoss) {
  const auto blocking = make_loss_term("blocking", 1, [](const LossInputs& in) {
    in.latent.register_hook([](const at::Tensor& gradient) { return at::zeros_like(gradient); });
    return in.latent.mul_(2).square().mean();
  });
  log_with("run", {blocking});
  EXPECT_EQ(read_curves(folder_ / "run").at("grad_norm").back().second, 0);
}

TEST_F(TermSlips, OnlyTermsThatCannotLearnGetAWarning) {
  const at::Tensor head = toy_weight(2, 3), critic = toy_weight(1, 2);
  const at::Tensor frozen = toy_weight(4, 4).requires_grad_(false);
  const auto detached = [](const LossInputs& in) { return in.video.detach().mean(); };
  const auto times = [](const at::Tensor& weight) {
    return [weight](const LossInputs& in) { return in.video.mean() * weight.sum(); };
  };
  const auto gradient_penalty = [](const LossInputs& in, const at::Tensor& weight) {
    const at::Tensor real = in.hq.detach().requires_grad_();
    const at::Tensor verdict = (real.square() * weight.sum()).mean();
    return torch::autograd::grad({verdict}, {real}, {}, true, true)[0].square().sum();
  };
  const std::string log =
      log_with("run",
               {make_loss_term("logged", 0, detached), make_loss_term("head", 1, times(head)),
                make_loss_term("frozen", 1, times(frozen)),
                std::make_shared<ToyCritic>("critic", critic, gradient_penalty)},
               {"optimizer.critic_updates=2", "train.steps=4"});
  EXPECT_THAT(log, ::testing::ContainsRegex("loss term 'head' uses .*\\(1 of shape \\[2, 3\\]\\)"));
  EXPECT_EQ(log.find("loss term"), log.rfind("loss term")) << log;
}

TEST_F(TermSlips, AValueWithoutAGradientEndsOnlyANewRun) {
  const auto from_step = [](std::int64_t first) {
    return make_loss_term("detached", 1, [first](const LossInputs& in) {
      return in.step < first ? at::zeros({}) : in.video.detach().mean();
    });
  };
  const std::string message = "loss term 'detached' is not zero, but has no gradient";
  EXPECT_THAT(log_with("run", {from_step(1)}), ::testing::Not(HasSubstr(message)));
  EXPECT_THAT(log_with("run", {from_step(1)}, {"train.steps=3"}), HasSubstr(message));
  extensions_.losses = [&](c10::Device) { return LossTerms{from_step(0)}; };
  EXPECT_THAT(error_of_training("new", {}), HasSubstr(message));
}

}  // namespace
}  // namespace oasis::train::testing

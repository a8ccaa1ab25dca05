#include <gtest/gtest.h>
#include <torch/csrc/autograd/autograd.h>
#include <torch/optim/adam.h>
#include <torch/types.h>
#include <torch/utils.h>

#include "../tiny_training.h"
#include "train/training_loss.h"

namespace oasis::train {
namespace {

LossConfig adversarial_alone(double weight) {
  LossConfig config;
  config.latent = config.warp = 0;
  config.pixel = PixelLoss::off;
  config.adversarial = weight;
  config.discriminator = 4;
  return config;
}

/// Returns a blurred HQ clip, which stands in for a model's output.
at::Tensor blurred(const at::Tensor& hq) {
  return at::avg_pool3d(hq, {1, 5, 5}, {1, 1, 1}, {0, 2, 2}).contiguous();
}

/// The gradients of the total loss with respect to the video and to the loss's trained parameters.
struct Gradients {
  at::Tensor video;
  std::vector<at::Tensor> learning;
};

StepPrediction frames_against(const at::Tensor& video, const at::Tensor& hq) {
  return {{{{}, video}, {}}, {}, {{hq}}};
}

Gradients gradients_of(const TrainingLoss& loss, const at::Tensor& video, const at::Tensor& hq) {
  const at::Tensor leaf = video.detach().clone().set_requires_grad(true);
  std::vector<at::Tensor> inputs = {leaf};
  for (const auto& item : loss.trained()) inputs.push_back(item.second);
  std::vector<at::Tensor> all =
      torch::autograd::grad({loss.forward(frames_against(leaf, hq)).first}, inputs);
  const at::Tensor first = all.front();
  all.erase(all.begin());
  return {first, all};
}

TEST(Adversarial, ModelAndDiscriminatorGetTheGradientsOfTheirOwnTermsAlone) {
  const at::Tensor hq = testing::WavesSource().sample(1).hq.unsqueeze(0), video = blurred(hq);
  const TrainingLoss once(adversarial_alone(1), c10::kCPU, at::kFloat);
  const TrainingLoss eightfold(adversarial_alone(8), c10::kCPU, at::kFloat);
  const Gradients light = gradients_of(once, video, hq), heavy = gradients_of(eightfold, video, hq);
  // If the discriminator's own loss leaked gradient into the video, that part would not scale with
  // the weight.
  EXPECT_GT(light.video.abs().max().item<double>(), 0);
  EXPECT_TRUE(heavy.video.equal(8 * light.video));
  ASSERT_EQ(light.learning.size(), 10U);
  for (std::size_t i = 0; i < light.learning.size(); ++i) {
    EXPECT_GT(light.learning[i].abs().max().item<double>(), 0) << i;
    EXPECT_TRUE(heavy.learning[i].equal(light.learning[i])) << i;
  }
}

TEST(Adversarial, TheGradientLeadsToWhatALearntDiscriminatorTakesForReal) {
  const testing::WavesSource source;
  const TrainingLoss loss(adversarial_alone(1), c10::kCPU, at::kFloat);
  std::vector<at::Tensor> learning;
  for (const auto& item : loss.trained()) learning.push_back(item.second);
  torch::optim::Adam optimizer(learning, torch::optim::AdamOptions(3e-3));
  for (int step = 0; step < 60; ++step) {
    const at::Tensor hq = source.sample(step).hq.unsqueeze(0);
    const Gradients gradients = gradients_of(loss, blurred(hq), hq);
    for (std::size_t i = 0; i < learning.size(); ++i) {
      learning[i].mutable_grad() = gradients.learning[i];
    }
    optimizer.step();
  }
  const torch::NoGradGuard no_grad;
  Discriminator judge(4, c10::kCPU);
  for (std::size_t i = 0; i < learning.size(); ++i) {
    judge.parameters()[i].second.copy_(learning[i]);
  }
  const auto verdict = [&](const at::Tensor& video) {
    return judge.judge(video[0].transpose(0, 1), false).mean().item<double>();
  };
  const at::Tensor hq = source.sample(100).hq.unsqueeze(0), video = blurred(hq);
  EXPECT_GT(verdict(hq), verdict(video) + 0.5);
  at::Tensor gradient;
  {
    const torch::AutoGradMode with_gradients(true);
    gradient = gradients_of(loss, video, hq).video;
  }
  EXPECT_GT(verdict(video - 0.05 * gradient.sign()), verdict(video) + 0.05);
}

TEST(Adversarial, ShiftedSamplesAreSeenFromTheirOwnPlacesOn) {
  LossConfig config = adversarial_alone(1);
  config.shift = 3;
  const auto lpips = [] {
    auto net = std::make_unique<losses::Lpips>(losses::LpipsNet::alex);
    torch::manual_seed(5);
    for (const auto& item : net->parameters()) item.second.uniform_(-0.05, 0.1);
    return net;
  };
  const at::Tensor hq = at::cat({testing::WavesSource().sample(1).hq.unsqueeze(0),
                                 testing::WavesSource().sample(2).hq.unsqueeze(0)});
  const at::Tensor video = blurred(hq);
  const auto cut = [](const at::Tensor& both) {
    return at::stack(
        {both[0].narrow(2, 3, 61).narrow(3, 0, 61), both[1].narrow(2, 1, 61).narrow(3, 2, 61)});
  };
  const TrainingLoss loss(config, nullptr, lpips());
  const auto value = [&](const at::Tensor& some, const at::Tensor& real, const Shifts& shifts) {
    return loss.forward(frames_against(some, real), {.shifts = shifts}).first.item<double>();
  };
  const double shifted = value(video, hq, {{3, 0}, {1, 2}});
  EXPECT_NE(shifted, 0);
  EXPECT_EQ(shifted, value(cut(video), cut(hq), {}));
  EXPECT_NE(shifted, value(video, hq, {{0, 0}, {0, 0}}));
}

}  // namespace
}  // namespace oasis::train

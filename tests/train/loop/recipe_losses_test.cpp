// The L1, frame difference and DISTS terms. The PyTorch twin also follows the first two, and the
// golden suite compares DISTS itself with the authors' package.
#include <gmock/gmock.h>

#include "checkpoint/safetensors.h"
#include "losses/trunk.h"
#include "support/error_of.h"
#include "toy_run.h"
#include "train/run/missing_files.h"
#include "train/training_loss.h"

namespace oasis::train::testing {
namespace {

class RecipeLosses : public ToyRun {
 protected:
  LossConfig loss_with(const Overrides& overrides) const {
    return load_train_config(file_, overrides, ConfigUse::training,
                             {.model = true, .samples = true})
        .loss;
  }

  /// Returns the weighted loss and its gradient with respect to `video`.
  static std::pair<double, at::Tensor> evaluate(const TrainingLoss& loss, const at::Tensor& video,
                                                const at::Tensor& hq,
                                                const MicroBatch& batch = {}) {
    const at::Tensor leaf = video.clone().requires_grad_();
    const at::Tensor total = loss.forward({{{{}, leaf}, {}}, {}, {{hq}}}, batch).first;
    total.backward();
    return {total.item<double>(), leaf.grad()};
  }
};

TEST_F(RecipeLosses, L1IsAMeanOrASum) {
  const at::Tensor hq = at::zeros({1, 3, 1, 2, 2});
  for (const bool sums : {false, true}) {
    const LossConfig config =
        loss_with({"loss.pixel=l1", sums ? "loss.reduction=sum" : "loss.reduction=mean"});
    EXPECT_EQ(evaluate({config, c10::kCPU, at::kFloat}, hq - 0.5, hq).first, sums ? 6 : 0.5);
  }
}

TEST_F(RecipeLosses, TheFrameDifferenceIgnoresAConstantErrorAndIsZeroForOneFrame) {
  const TrainingLoss loss(loss_with({"loss.frame_difference=2"}), c10::kCPU, at::kFloat);
  const at::Tensor hq = at::rand({2, 3, 3, 4, 4});
  const at::Tensor video = hq + at::tensor({1.0F, 1.0F, 0.5F}).view({3, 1, 1});
  EXPECT_NEAR(evaluate(loss, video, hq).first, 2 * 0.25, 1e-6);
  const auto [value, gradient] = evaluate(loss, video.slice(2, 0, 1), hq.slice(2, 0, 1));
  EXPECT_EQ(value, 0);
  EXPECT_FALSE(gradient.any().item<bool>());
}

TEST_F(RecipeLosses, DistsSeesTheSampledFramesWithAndWithoutCheckpointing) {
  at::manual_seed(1);
  checkpoint::StateDict trunk, head;
  const losses::Trunk vgg(losses::LpipsNet::vgg, {});
  for (const auto& [name, tensor] : vgg.parameters()) trunk[name] = tensor.uniform_(-0.04, 0.04);
  for (const char* name : {"alpha", "beta"}) head[name] = at::rand({1, 1475, 1, 1});
  checkpoint::write_safetensors(folder_ / "vgg.safetensors", trunk);
  checkpoint::write_safetensors(folder_ / "DISTS_weights-f5e65c96.safetensors", head);
  TrainingLoss loss(loss_with({"loss.dists=2", "loss.lpips_frames=5", "loss.lpips_crop=32",
                               "loss.lpips_trunk=" + (folder_ / "vgg.safetensors").string()}),
                    c10::kCPU, at::kFloat);
  const at::Tensor hq = at::rand({1, 3, 10, 16, 40}), video = at::rand_like(hq).requires_grad_();

  metrics::Dists dists(c10::kCPU);
  dists.load(trunk, head, "DISTS");
  const auto seen = [](const at::Tensor& clip) {
    return clip[0].slice(1, 1, 10, 2).narrow(3, 3, 32).transpose(0, 1);
  };
  const at::Tensor expected = 2 * dists.forward(seen(video), seen(hq)).mean();
  expected.backward();
  MicroBatch batch;
  batch.lpips_draws = {{1, 0, 3, 0}};
  for (const bool recompute : {false, true}) {
    loss.set_recompute(recompute);
    const auto [value, gradient] = evaluate(loss, video.detach(), hq, batch);
    EXPECT_NEAR(value, expected.item<double>(), 1e-5);
    EXPECT_LT(((gradient - video.grad()).norm() / gradient.norm()).item<double>(), 1e-2);
  }
}

TEST_F(RecipeLosses, TheWeightsOfDistsAreDownloadedWhateverLpipsUses) {
  const auto downloads = [this](Overrides overrides) {
    overrides.emplace_back("loss.dists=1");
    return weights_to_download(file_, overrides, {.model = true, .samples = true});
  };
  using ::testing::ElementsAre;
  EXPECT_THAT(downloads({}), ElementsAre("dists", "lpips-vgg"));
  EXPECT_THAT(downloads({"loss.lpips=vgg"}), ElementsAre("dists", "lpips-vgg"));
  EXPECT_THAT(downloads({"loss.lpips=alex"}), ElementsAre("dists", "lpips-alex", "lpips-vgg"));
  EXPECT_THAT(downloads({"loss.lpips_trunk=weights/alexnet-owt-7be5be79.pth"}),
              ElementsAre("dists", "lpips-vgg"));
}

}  // namespace
}  // namespace oasis::train::testing

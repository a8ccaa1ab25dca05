#include "train/loop/training_loop.h"

#include <gtest/gtest.h>
#include <torch/types.h>
#include <torch/utils.h>

#include <cmath>
#include <filesystem>
#include <fstream>
#include <thread>
#include <torch/csrc/distributed/c10d/HashStore.hpp>

#include "checkpoint/safetensors.h"
#include "model/oasis/oasis_model.h"
#include "oasis/core/error.h"
#include "rank_threads.h"
#include "small_run.h"
#include "support/folder_test.h"

namespace oasis::train {
namespace {

namespace fs = std::filesystem;

using testing::smallest_model;
using testing::WavesSource;

class TrainerTest : public test::FolderTest {
 protected:
  void SetUp() override { model::initialise_model_folder(folder_ / "start", smallest_model(), 3); }

  TrainConfig config(const std::string& output, std::int64_t steps) const {
    TrainConfig config = testing::small_run(folder_, output, steps);
    config.parts = TrainedParts::all;
    config.save_every = 3;
    config.keep_last = 2;
    config.global_batch = 4;
    config.loss.gradient = 0.1;
    config.optimizer.rate.base = 3e-3;
    config.optimizer.ema_decay = 0.9;
    return config;
  }

  static TrainingResult train(const TrainConfig& config, bool resume,
                              std::shared_ptr<Comm> comm = std::make_shared<Comm>()) {
    Trainer trainer(config, testing::small_waves(), c10::Device(c10::kCPU), std::move(comm), {});
    EXPECT_EQ(resume && trainer.resume(), resume);
    return trainer.run();
  }

  checkpoint::StateDict result(const std::string& output) const {
    checkpoint::StateDict all;
    for (const char* part : {"projector", "dit", "decoder", "dit_ema"}) {
      const auto file = std::string(part) + ".safetensors";
      for (const auto& [name, tensor] :
           checkpoint::load_safetensors(folder_ / output / "model" / file)) {
        all.emplace(std::string(part) + "." + name, tensor.clone());
      }
    }
    return all;
  }

  static void expect_equal(const checkpoint::StateDict& a, const checkpoint::StateDict& b) {
    ASSERT_EQ(a.size(), b.size());
    for (const auto& [name, tensor] : a) EXPECT_TRUE(at::equal(tensor, b.at(name))) << name;
  }

  // The distance of two results relative to their length, all parameters as one vector.
  static double distance(const checkpoint::StateDict& a, const checkpoint::StateDict& b) {
    double error = 0;
    double size = 0;
    for (const auto& [name, tensor] : a) {
      error += (tensor - b.at(name)).to(at::kDouble).square().sum().item<double>();
      size += tensor.to(at::kDouble).square().sum().item<double>();
    }
    return std::sqrt(error / size);
  }
};

TEST_F(TrainerTest, TheLossFallsAndTheResultIsAModel) {
  TrainConfig run = config("run", 12);
  const TrainingResult end = train(run, false);
  EXPECT_EQ(end.step, 12);
  const auto curve = read_curves(run.output).at("loss");
  ASSERT_EQ(curve.size(), 12U);
  EXPECT_LT(curve.back().second, 0.9 * curve.front().second);
  for (const char* part : {"grad_norm/projector", "grad_norm/dit", "grad_norm/decoder"}) {
    const auto norms = read_curves(run.output).at(part);
    ASSERT_EQ(norms.size(), 12U) << part;
    EXPECT_GT(norms[2].second, 0.0) << part;
  }
  const auto model = model::OasisModel::load(run.output / "model", {});
  EXPECT_TRUE(model->about().trained);
  EXPECT_EQ(model->upscale(at::zeros({1, 3, 5, 16, 16})).sizes(),
            (std::vector<std::int64_t>{1, 3, 5, 64, 64}));
}

TEST_F(TrainerTest, TheEncoderTakesTheProjectorsPlaceInTheResultToo) {
  TrainConfig run = config("run", 2);
  run.start = folder_ / "with-vae";
  run.parts = TrainedParts::dit;
  run.encodes_lq = true;
  model::initialise_model_folder(run.start, testing::smallest_with_vae(), 3);
  train(run, false);

  const auto model = model::OasisModel::load(run.output / "model", {});
  const at::Tensor lq = WavesSource().sample(5).lq.unsqueeze(0);
  const at::Tensor expected =
      model::load_encoder(run.start, model->about(), {})->encode(model::bicubic_x4(lq));
  EXPECT_TRUE(at::allclose(model->project(lq), expected, 1e-4, 1e-5));
  const auto unused = [](const fs::path& folder) {
    return checkpoint::load_safetensors(folder / "projector.safetensors").at("proj.weight");
  };
  EXPECT_TRUE(at::equal(unused(run.start), unused(run.output / "model")));
}

TEST_F(TrainerTest, TheTargetLatentMayBeTheProjectorsWhichMayBeFrozen) {
  TrainConfig run = config("run", 1);
  run.start = folder_ / "upsampled";
  run.loss.latent = 1;
  run.loss.projected_target = true;
  run.projector_learns = false;
  auto about = smallest_model();
  about.projector = model::ProjectorMode::upsampled_8x;
  model::initialise_model_folder(run.start, about, 3);
  train(run, false);
  EXPECT_GT(read_curves(run.output).at("loss/latent").front().second, 0);
  const auto projector = [](const fs::path& folder) {
    return checkpoint::load_safetensors(folder / "projector.safetensors").at("proj.weight");
  };
  EXPECT_TRUE(at::equal(projector(run.start), projector(run.output / "model")));
}

TEST(TrainingLossTest, SumsAreMeansTimesTheElementsOfASample) {
  LossConfig config;
  config.latent = 0;
  config.warp = 0;
  const at::Tensor hq = at::rand({2, 3, 5, 16, 16});
  const StepPrediction pass{{{{}, at::rand({2, 3, 5, 16, 16})}, {}}, {}, {{hq}}};
  const auto total = [&] {
    return TrainingLoss(config, nullptr, nullptr).forward(pass).first.item<double>();
  };
  const double mean = total();
  config.sums = true;
  EXPECT_NEAR(total(), 3 * 5 * 16 * 16 * mean, 1e-3 * total());
}

TEST_F(TrainerTest, ResumingGivesTheSameBits) {
  const auto with_all_that_is_drawn = [this](const std::string& output, std::int64_t steps) {
    TrainConfig run = config(output, steps);
    testing::oasis_settings(run).condition_dropout = 0.5;
    run.loss.adversarial = 0.1;
    run.loss.discriminator = 4;
    run.loss.shift = 3;
    run.global_batch = 2;
    return run;
  };
  train(with_all_that_is_drawn("straight", 8), false);
  // Its last checkpoint is that of step 6.
  TrainConfig broken = with_all_that_is_drawn("broken", 6);
  train(broken, false);
  broken.steps = 8;
  broken.data.threads = 3;
  train(broken, true);
  expect_equal(result("straight"), result("broken"));
  for (const auto& file : fs::directory_iterator(folder_ / "straight/model")) {
    if (file.path().extension() != ".safetensors") continue;
    for (const auto& [name, tensor] : checkpoint::load_safetensors(file.path())) {
      EXPECT_EQ(name.find("discriminator"), std::string::npos) << file.path();
    }
  }
}

TEST_F(TrainerTest, ValidatesTheMovingAverageAndLearnsAsWithout) {
  TrainConfig run = config("run", 4);
  run.validate_every = 1;
  checkpoint::StateDict seen;
  Trainer trainer(run, testing::small_waves(), c10::Device(c10::kCPU), std::make_shared<Comm>(),
                  [&](TrainableModel& model, std::int64_t) {
                    for (const auto& [name, tensor] : model.trained()) seen[name] = tensor.clone();
                    return ValidationResult{};
                  });
  trainer.run();
  for (const auto& [name, tensor] :
       checkpoint::load_safetensors(run.output / "model/dit_ema.safetensors")) {
    EXPECT_TRUE(at::equal(tensor, seen.at("dit." + name))) << name;
  }
  train(config("plain", 4), false);
  expect_equal(result("run"), result("plain"));
}

TEST_F(TrainerTest, RanksGiveTheNumbersOfOneProcess) {
  const auto of = [this](const std::string& name) {
    TrainConfig run = config(name, 5);
    testing::oasis_settings(run).condition_dropout = 0.5;
    run.loss.gradient = 0;  // absolute values: a rounding turns the gradient of a difference of 0
    run.optimizer.eps = 1e-5;  // else Adam enlarges how the sums of tiny gradients are rounded
    return run;
  };
  train(of("one"), false);
  for (const int world : {2, 4}) {
    const auto store = c10::make_intrusive<c10d::HashStore>();
    const std::string name = "ranks" + std::to_string(world);
    std::vector<std::thread> threads;
    for (int rank = 0; rank < world; ++rank) {
      threads.emplace_back([&, rank] {
        train(of(name), false, std::make_shared<Comm>(gloo_group(store, rank, world)));
      });
    }
    for (auto& thread : threads) thread.join();
    EXPECT_LT(distance(result("one"), result(name)), 1e-7) << world << " ranks";
  }
}

TEST_F(TrainerTest, ConditionDropoutHidesTheFramesOfWholeSamples) {
  testing::wake_last_layer(folder_ / "start", "decoder.safetensors", "head.");
  const torch::NoGradGuard no_grad;
  TrainableOasis model(folder_ / "start", TrainedParts::all, false, c10::Device(c10::kCPU),
                       at::kFloat);
  const at::Tensor lq = WavesSource().sample(1).lq.unsqueeze(0).repeat({2, 1, 1, 1, 1});
  const at::Tensor seen = model.forward(lq).video;
  const at::Tensor one_hidden = model.forward(lq, at::tensor({1.0F, 0.0F})).video;
  EXPECT_TRUE(at::allclose(one_hidden[0], seen[0], 0, 1e-6));
  EXPECT_GT((one_hidden[1] - seen[1]).abs().max().item<double>(), 1e-3);
  const at::Tensor latent = model.restore(lq);
  EXPECT_TRUE(at::allclose(model.decode(latent, lq, at::zeros({2}))[0], one_hidden[1], 0, 1e-6));
}

TEST_F(TrainerTest, ConditionDropoutNeedsAConditionalDecoder) {
  model::ModelDescription plain = smallest_model();
  plain.decoder = model::decoder_from_text("{kind: taehv, widths: [8, 8, 8, 8]}", plain.vae);
  model::initialise_model_folder(folder_ / "start", plain, 3);
  TrainConfig run = config("run", 1);
  run.parts = TrainedParts::decoder;
  testing::oasis_settings(run).condition_dropout = 0.5;
  EXPECT_THROW(train(run, false), Error);
}

TEST_F(TrainerTest, KeepsTheNewestCheckpointsAndIgnoresUnfinishedOnes) {
  TrainConfig run = config("run", 4);
  run.save_every = 1;
  train(run, false);
  const CheckpointFolder checkpoints(run.output);
  EXPECT_EQ(checkpoints.steps(), (std::vector<std::int64_t>{3, 4}));
  fs::create_directories(run.output / "checkpoints" / "step-00000009.part");
  EXPECT_EQ(checkpoints.load_newest()->step, 4);
}

TEST_F(TrainerTest, AModelOfAnotherShapeDoesNotResume) {
  const TrainConfig run = config("run", 3);
  train(run, false);
  model::ModelDescription other = smallest_model();
  other.dit.ffn_dim = 64;
  fs::remove_all(folder_ / "start");
  model::initialise_model_folder(folder_ / "start", other, 3);
  Trainer trainer = testing::cpu_trainer(run);
  EXPECT_THROW(trainer.resume(), Error);
}

TEST_F(TrainerTest, ABatchThatDoesNotDivideIsRefused) {
  TrainConfig run = config("run", 3);
  run.micro_batch = 3;
  EXPECT_THROW(train(run, false), Error);
}

}  // namespace
}  // namespace oasis::train

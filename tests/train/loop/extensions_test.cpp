// Tests training with user-defined models, losses and samples, through the public headers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <torch/types.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "../tiny_training.h"
#include "../train_program.h"
#include "oasis/checkpoint/weights_file.h"
#include "oasis/nn/head_map.h"
#include "oasis/train/trainer.h"
#include "support/error_of.h"
#include "support/programs.h"

namespace oasis::train {
namespace {

/// A randomly initialised convolution with dropout, and a pixel shuffle.
class ShuffleModel : public TrainableModel {
 public:
  ShuffleModel() { trained_ = {{"shuffle.weight", weight_}}; }

  Output forward(const at::Tensor& lq, const at::Tensor& /*condition*/) override {
    const at::Tensor frames = at::dropout(lq.transpose(1, 2).flatten(0, 1), 0.2, /*train=*/true);
    const at::Tensor large = at::pixel_shuffle(at::conv2d(frames, weight_), 4);
    return {{}, large.unflatten(0, {lq.size(0), -1}).transpose(1, 2)};
  }

 private:
  at::Tensor weight_ = at::randn({48, 3, 1, 1}).requires_grad_();
};

/// A Laplace likelihood with a learned scale. The term's weight grows with the step.
class LaplaceTerm : public LossTerm {
 public:
  std::vector<LossValue> forward(const LossInputs& in) const override {
    const at::Tensor error = (in.video - in.hq).abs().mean();
    return {{"laplace", (error / log_scale_.exp() + log_scale_).sum(),
             static_cast<double>(in.step + 1)},
            {"log_scale", log_scale_.sum(), 0.0}};
  }
  nn::NamedTensors trained() const override { return {{"laplace.log_scale", log_scale_}}; }

 private:
  at::Tensor log_scale_ = at::rand({1}).requires_grad_();
};

/// Leaves `uid` unset, as a user may.
class UnnumberedWaves : public data::SampleSource {
 public:
  explicit UnnumberedWaves(std::int64_t lq_rows = 16) : lq_rows_(lq_rows) {}
  data::TrainingSample sample(std::uint64_t uid) const override {
    data::TrainingSample pair = testing::WavesSource().sample(uid);
    pair.uid = 0;
    pair.lq = pair.lq.narrow(2, 0, lq_rows_);
    return pair;
  }
  std::size_t epoch_size() const override { return 2; }

 private:
  std::int64_t lq_rows_;
};

class ExtensionsTest : public TrainProgram {
 protected:
  int global_batch() const override { return 6; }  // several samples for each of two ranks

  void SetUp() override {
    TrainProgram::SetUp();
    std::ofstream(folder_ / "own.yaml")
        << "output: unset\nseed: 7\nprecision: fp32\ntrain: {steps: 4}\nbatch: {global: 2}\n"
           "loss: {pixel: off, lpips: off, warp: off}\noptimizer: {rate: 0.05, warmup: 0, ema: "
           "0.5}\n";
  }

  static Extensions everything() {
    return {.model = [](c10::Device, c10::ScalarType) { return std::make_unique<ShuffleModel>(); },
            .losses = [](c10::Device) { return LossTerms{std::make_shared<LaplaceTerm>()}; },
            .samples = std::make_shared<UnnumberedWaves>()};
  }

  Trainer open_trainer(const std::string& output, const Extensions& extensions) const {
    return Trainer(folder_ / "own.yaml", {"output=" + (folder_ / output).string()}, "cpu",
                   extensions);
  }

  at::Tensor weight(const std::string& output) const {
    return checkpoint::load_weights(folder_ / output / "model/weights.safetensors")
        .at("shuffle.weight")
        .clone();
  }

  std::string failure(const std::string& output, const Extensions& extensions) const {
    return test::error_of([&] { open_trainer(output, extensions).run(); });
  }
};

TEST_F(ExtensionsTest, OwnModelLossAndSamplesLearnAndReportEachStep) {
  std::vector<std::map<std::string, double>> rows;
  Extensions extensions = everything();
  extensions.on_step = [&rows](StepInfo& info) {
    rows.push_back(info.values);
    EXPECT_EQ(info.step, std::ssize(rows));
  };
  EXPECT_EQ(open_trainer("run", extensions).run().step, 4);
  ASSERT_EQ(rows.size(), 4U);
  EXPECT_LT(rows[3].at("loss/laplace"), rows[0].at("loss/laplace"));
  EXPECT_NEAR(rows[3].at("loss"), 4 * rows[3].at("loss/laplace"), 1e-5);
  EXPECT_NE(rows[3].at("loss/log_scale"), rows[0].at("loss/log_scale"));
  EXPECT_TRUE(std::filesystem::exists(folder_ / "run/model/weights_ema.safetensors"));
}

TEST_F(ExtensionsTest, AStoppedRunResumesBitExactly) {
  open_trainer("whole", everything()).run();
  Extensions stopping = everything();
  stopping.on_step = [](StepInfo& info) { info.stop = info.step == 2; };
  EXPECT_EQ(open_trainer("parts", stopping).run().step, 2);
  EXPECT_FALSE(at::equal(weight("parts"), weight("whole")));
  EXPECT_THAT(failure("parts", everything()), ::testing::HasSubstr("Trainer::resume"));

  Trainer trainer = open_trainer("parts", everything());
  ASSERT_TRUE(trainer.resume());
  EXPECT_EQ(trainer.run().step, 4);
  EXPECT_TRUE(at::equal(weight("parts"), weight("whole")));
}

// Each rank is a copy of this program that runs this test with torchrun's environment variables.
TEST_F(ExtensionsTest, TwoProcessesTrainAsOneAndStopTogether) {
  Extensions extensions = everything();
  if (const char* output = std::getenv("OASIS_TEST_OUTPUT")) {
    extensions.on_step = [](StepInfo& info) { info.stop = info.step == 3 && info.rank == 1; };
    EXPECT_EQ(open_trainer(output, extensions).run().step, 3);
    return;
  }
  world_ = 2;
  const std::string command = fmt::format(
      "env -u GTEST_TOTAL_SHARDS -u GTEST_SHARD_INDEX OASIS_TEST_OUTPUT='{}' timeout 300 '{}' "
      "--gtest_brief=1 --gtest_filter=ExtensionsTest.TwoProcessesTrainAsOne*",
      (folder_ / "two").string(), std::filesystem::read_symlink("/proc/self/exe").string());
  ASSERT_EQ(shell(as_ranks(command)), 0) << said();
  extensions.on_step = [](StepInfo& info) { info.stop = info.step == 3; };
  open_trainer("one", extensions).run();
  EXPECT_TRUE(at::allclose(weight("two"), weight("one"), 1e-5, 1e-6));
}

TEST_F(ExtensionsTest, OasisIsRoutedAndTrainedOnOwnSamplesWithAnAddedTerm) {
  model::ModelDescription about = model::read_model_description(folder_ / "start");
  about.trained = true;  // routing refuses a random projector
  model::write_model_description(folder_ / "start", about);
  std::map<std::string, double> row;
  const auto input_mean = [](const LossInputs& in) {
    return in.lq.square().mean() + 0 * in.video.mean();
  };
  const Extensions extensions{
      .losses = [&](c10::Device) { return LossTerms{make_loss_term("input", 3, input_mean)}; },
      .samples = std::make_shared<UnnumberedWaves>(),
      .on_step = [&row](StepInfo& info) { row = info.values; }};
  Trainer(folder_ / "config.yaml",
          {"output=" + (folder_ / "run").string(), "head_map=start", "rho=0.5", "train.steps=1",
           "batch.global=1"},
          "cpu", extensions)
      .run();
  EXPECT_NEAR(row.at("loss/input"),
              testing::WavesSource().sample(0).lq.square().mean().item<double>(), 1e-6);
  EXPECT_NEAR(row.at("loss"),
              row.at("loss/pixel") + 0.1 * row.at("loss/gradient") + 3 * row.at("loss/input"),
              1e-6);
  EXPECT_EQ(nn::read_head_map(folder_ / "run/model/head_map.yaml", 1, 2).videos, 2);
}

TEST_F(ExtensionsTest, MistakesAreNamed) {
  using ::testing::HasSubstr;
  const auto with_terms = [](const LossTerms& terms) {
    Extensions extensions = everything();
    extensions.losses = [terms](c10::Device) { return terms; };
    return extensions;
  };
  const auto mean = [](const LossInputs& in) { return in.video.mean(); };
  const auto whole = [](const LossInputs& in) { return in.video; };
  const auto constant = [](const LossInputs& in) { return in.hq.mean(); };
  const auto shared = std::make_shared<LaplaceTerm>();
  EXPECT_THAT(failure("a", with_terms({make_loss_term("all", 1, whole)})),
              HasSubstr("'all' is not a scalar"));
  EXPECT_THAT(failure("b", with_terms({make_loss_term("a,b", 1, mean)})), HasSubstr("'a,b'"));
  EXPECT_THAT(
      failure("c", with_terms({make_loss_term("m", 1, mean), make_loss_term("m", 1, mean)})),
      HasSubstr("must be unique"));
  EXPECT_THAT(failure("d", with_terms({make_loss_term("c", 1, constant)})),
              HasSubstr("depends on a trained parameter"));
  EXPECT_THAT(failure("e", with_terms({shared, shared})),
              HasSubstr("'laplace.log_scale' is listed twice"));
  EXPECT_THAT(failure("f", with_terms({nullptr})), HasSubstr("null term"));

  Extensions extensions = everything();
  extensions.samples = std::make_shared<UnnumberedWaves>(15);
  EXPECT_THAT(failure("g", extensions),
              HasSubstr("sample 0: hq has 5 frames of 64x64, so lq must have 5 frames of 16x16, "
                        "but has 5 frames of 16x15"));
  struct ByteWaves : UnnumberedWaves {
    data::TrainingSample sample(std::uint64_t uid) const override {
      data::TrainingSample pair = UnnumberedWaves::sample(uid);
      pair.hq = (pair.hq + 1) * 127.5;
      return pair;
    }
  };
  extensions.samples = std::make_shared<ByteWaves>();
  EXPECT_THAT(failure("bytes", extensions), HasSubstr("sample 0: hq must be in [-1, 1]"));
  struct NoWaves : UnnumberedWaves {
    std::size_t epoch_size() const override { return 0; }
  };
  Extensions empty = everything();
  empty.samples = std::make_shared<NoWaves>();
  EXPECT_THAT(failure("empty", empty), HasSubstr("Extensions::samples is empty"));
  extensions.model = [](c10::Device, c10::ScalarType) { return nullptr; };
  EXPECT_THAT(failure("h", extensions), HasSubstr("must return a model"));

  std::filesystem::create_directories(folder_ / "i/model/mine");
  EXPECT_THAT(failure("i", everything()), HasSubstr("is not a model folder"));
}

TEST_F(ExtensionsTest, AnOwnModelHearsTheMemoryPlanAndItsCheckpointIsNoModel) {
  static std::vector<bool> offloads;
  struct Listening : ShuffleModel {
    void apply_memory_savings(const MemorySavings& savings) override {
      offloads.push_back(savings.offload);
    }
  };
  offloads.clear();
  Extensions extensions = everything();
  extensions.model = [](c10::Device, c10::ScalarType) { return std::make_unique<Listening>(); };
  open_trainer("run", extensions).run();
  EXPECT_EQ(offloads, std::vector{false});
  EXPECT_NE(shell_forked("oasis-convert pack run out"), 0);
  EXPECT_THAT(said(), ::testing::HasSubstr("is a custom model"));
}

}  // namespace
}  // namespace oasis::train

// Ordinary mistakes in an adapter are harmless, or get a message that names them.
#include <gmock/gmock.h>

#include "adapters_fixture.h"
#include "core/gpu_memory.h"
#include "train/preparation/start_check.h"
#include "train/run/training_log.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class AdapterSlips : public Adapters {
 protected:
  static std::string with_slip(const std::string& slip) {
    return "adapter={name: slip, slip: " + slip + "}";
  }

  /// Runs the network of "run" with another slip, and returns the message of any exception.
  std::string failure_with(const std::string& slip) const {
    const auto network = model::Network::load(folder_ / "run/model");
    dynamic_cast<SlipAdapter&>(*network.adapter).slip = slip;
    try {
      network.forward(lq_);
    } catch (const std::exception& error) {
      return is_out_of_memory(error) ? "out of memory" : error.what();
    }
    return "";
  }
};

TEST_F(AdapterSlips, AnUnregisteredLayerIsReportedOnceWithItsShape) {
  const Overrides critic = {"loss.adversarial=0.1", "loss.discriminator=4", "lora.rank=2",
                            "optimizer.critic_updates=2", "train.recompute=all"};
  const auto log_with = [&](const std::string& name, const std::string& adapter) {
    Overrides all = critic;
    all.push_back(adapter);
    return log_of(name, all);
  };
  const std::string log = log_with("run", with_slip("unregistered"));
  EXPECT_THAT(log, HasSubstr("not registered (1 of shape [32, 4])"));
  EXPECT_EQ(log.find("not registered ("), log.rfind("not registered ("));
  EXPECT_THAT(log_with("sound", active_), Not(HasSubstr("not registered")));
}

TEST_F(AdapterSlips, ParametersThatNoHookUsesAreNamed) {
  const std::string log = log_of("run", {with_slip("unused"), "train.parts=adapter",
                                         "train={steps: 50, save_every: 50}", "batch.global=1"});
  EXPECT_THAT(log, HasSubstr("for 50 steps no gradient has reached adapter.spare. "));
}

TEST_F(AdapterSlips, KeptTensorsAreNeverOverwritten) {
  const auto expect_intact = [](const char* mode) {
    const auto kept = std::exchange(SlipAdapter::kept, {});
    EXPECT_GE(kept.size(), 7U) << mode;
    for (const auto& [tensor, values] : kept) EXPECT_TRUE(tensor.equal(values)) << mode;
  };
  train("run", {with_slip("keep"), "train.recompute=all"});
  expect_intact("training");
  for (const std::int64_t side : {16, 96}) {
    const at::Tensor lq = at::rand({1, 3, 5, side, side});
    open("run")->upscale(lq);
    lq.zero_();
    expect_intact("inference");
  }
  const at::NoGradGuard no_grad;
  for (const char* slip : {"keep", "keep_detached", "keep_blob"}) {  // as in validation
    EXPECT_EQ(failure_with(slip), "");
    expect_intact(slip);
  }
}

TEST_F(AdapterSlips, InPlaceChangesOfArgumentsStayInTheHook) {
  extensions_.losses = [](c10::Device) {
    const auto inputs = [](const LossInputs& in) { return in.lq.mean() + in.lq_latent.mean(); };
    return LossTerms{make_loss_term("inputs", 0, inputs)};
  };
  train("sound", {with_slip("none")});
  train("run", {with_slip("in_place")});
  for (const char* curve : {"loss", "gain_db", "loss/inputs"}) {
    EXPECT_EQ(read_curves(folder_ / "run").at(curve), read_curves(folder_ / "sound").at(curve));
  }
  const at::Tensor lq = lq_.clone();
  EXPECT_TRUE(open("run")->upscale(lq).equal(open("sound")->upscale(lq_)));
  EXPECT_TRUE(lq.equal(lq_));
}

TEST_F(AdapterSlips, ErrorsNameTheAdapterTheHookAndTheBlock) {
  train("run", {with_slip("none"), "train.steps=1"});
  EXPECT_THAT(failure_with("matmul"), HasSubstr("adapter 'slip', after_block of block 1: mat1"));
  EXPECT_THAT(failure_with("range"), HasSubstr("adapter 'slip', after_step: vector"));
  EXPECT_EQ(failure_with("huge"), "out of memory");
}

TEST_F(AdapterSlips, NanBeforeTheFirstUpdateIsNotBlamedOnTheLearningRate) {
  EXPECT_THAT(error_of_training("run", {with_slip("nan"), "train.stop_after_skipped=2"}),
              HasSubstr("the learning rate is not the cause: first check the hooks of the adapter "
                        "'slip'"));
}

TEST_F(AdapterSlips, TheStartCheckLeavesTheAdapterOut) {
  model::initialise_model_folder(folder_ / "wan", smallest_with_vae(), 3);
  train("run", {with_slip("none"), "train.steps=1"}, "wan");
  const TrainConfig config = load_train_config(file_, settings("next", {}, "run/model"),
                                               ConfigUse::training, supplied_by(extensions_));
  EXPECT_EQ(check_start(config, extensions_, at::kCPU).at("finite"), true);
}

}  // namespace
}  // namespace oasis::train::testing

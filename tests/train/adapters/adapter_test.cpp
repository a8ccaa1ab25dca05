// An adapter in training, in the model's folder, and in all that reads that folder.
#include <gmock/gmock.h>

#include <cmath>

#include "adapters_fixture.h"
#include "oasis/routing/routing_model.h"
#include "oasis/train/training_network.h"
#include "support/forked.h"
#include "train/memory_plan.h"
#include "train/run/training_log.h"
#include "train/start_model.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(Adapters, OneThatChangesNothingGivesTheStockResults) {
  train("stock", {});
  train("empty", {"adapter.name=empty"});
  EXPECT_EQ(hash("empty", "dit"), hash("stock", "dit"));
  EXPECT_TRUE(open("empty")->upscale(lq_).equal(open("stock")->upscale(lq_)));
  EXPECT_EQ(open("empty")->peak_bytes(9, 32, 48), open("stock")->peak_bytes(9, 32, 48));

  train("zero", {"adapter.name=probe"});
  const auto losses = read_curves(folder_ / "zero").at("loss");
  const auto stock = read_curves(folder_ / "stock").at("loss");
  EXPECT_EQ(*losses.begin(), *stock.begin());
  EXPECT_NE(losses, stock);
}

TEST_F(Adapters, EachHookReachesEveryWayToRunTheNetwork) {
  train("run", {"adapter.name=probe", "train.parts=adapter"});
  const at::Tensor hq = WavesSource().sample(0).hq.unsqueeze(0);
  const auto base = model::Network::load(folder_ / "base");
  const auto velocity = [&](const model::Network& network) {
    return network.dit->forward_per_sample(base.project(lq_), at::ones({1}), base.prompt);
  };
  const auto scores = [&](const std::string& name) {
    return routing::RoutingModel(folder_ / name, {}).score(lq_);
  };
  for (const int hook : {0, 1, 2, 3}) {  // With 3, all gains are 0.
    const std::string name = std::to_string(hook);
    SCOPED_TRACE(name);
    const TrainingNetwork network(folder_ / "run/model");
    const nn::NamedTensors all = network.parameters();
    checkpoint::StateDict(all.begin(), all.end()).at("adapter.gains").copy_(at::arange(3) == hook);
    network.save(folder_ / name);
    const at::Tensor frames = open(name)->upscale(lq_);
    EXPECT_TRUE(at::allclose(frames, network.forward(lq_), 0, 1e-4));
    EXPECT_EQ(frames.equal(open("base")->upscale(lq_)), hook == 3);
    EXPECT_EQ(open(name)->restore_full_size(hq).equal(open("base")->restore_full_size(hq)),
              hook == 3);
    EXPECT_EQ(velocity(network).equal(velocity(base)), hook != 1);
    EXPECT_EQ(scores(name).equal(scores("base")), hook >= 2);
  }
}

TEST_F(Adapters, TheResultComputesWhatTheRunEvaluated) {
  at::Tensor evaluated;
  extensions_.on_step = [&](StepInfo& info) { evaluated = info.model.forward(lq_).video; };
  train("run", {active_, "optimizer.ema=off"});
  train("recomputed", {active_, "optimizer.ema=off", "train.recompute=all"});
  for (const std::string& name : Overrides{"run", step_2_, "recomputed"}) {
    EXPECT_TRUE(at::allclose(open(name)->upscale(lq_), evaluated, 0, 1e-4)) << name;
    EXPECT_EQ(value(name, "passes").item<std::int64_t>(), 4) << name;
  }
  EXPECT_EQ(value("run", "gains").scalar_type(), at::kFloat);
}

TEST_F(Adapters, LossesAndTheCallbackGetTheInstanceInTraining) {
  extensions_.losses = [](c10::Device) {
    return LossTerms{make_loss_term("gains", 1, [](const LossInputs& in) {
      return dynamic_cast<ProbeAdapter&>(*in.adapter).gains.sum();
    })};
  };
  extensions_.on_step = [](StepInfo& info) {
    info.to_log["gains"] = dynamic_cast<ProbeAdapter&>(*info.adapter).gains.sum().item<double>();
  };
  train("run", {active_, "loss.pixel=off", "optimizer.ema=off"});
  const auto curves = read_curves(folder_ / "run");
  EXPECT_EQ(curves.at("loss/gains").front().second, 3);
  EXPECT_NEAR(curves.at("grad_norm").front().second, std::sqrt(3.0), 1e-6);
  EXPECT_NEAR(curves.at("gains").back().second, value("run", "gains").sum().item<double>(), 1e-6);
}

TEST_F(Adapters, SkippedStepsAndTrialPassesLeaveTheBuffersUnchanged) {
  train("one", {active_, "train.steps=1"});
  extensions_.losses = [](c10::Device) {
    return LossTerms{make_loss_term("poison", 1, [](const LossInputs& in) {
      return in.latent.sum() * (in.step == 1 ? NAN : 0);
    })};
  };
  train("run", {active_});  // The last step is skipped, so a trial pass follows it.
  EXPECT_EQ(hash("run", "adapter"), hash("one", "adapter"));
}

TEST_F(Adapters, TrainPartsSelectsWhatChanges) {
  train("run", {active_, "train.parts=adapter"});
  for (const char* part : {"projector", "dit", "decoder"}) {
    EXPECT_EQ(hash("run", part), hash("base", part)) << part;
    EXPECT_EQ(hash(step_2_, part), hash("base", part)) << part;
  }
  train("decoder", {"train.parts=decoder", "seed=1"}, step_2_);
  EXPECT_EQ(hash("decoder", "adapter"), hash("run", "adapter"));
  EXPECT_EQ(hash("decoder/checkpoints/step-00000002", "adapter"), hash("run", "adapter"));

  train("next", {"adapter.dropout.rate=5e-1", "seed=1"}, "run/model");  // repeats the default
  EXPECT_EQ(value("next", "passes").item<std::int64_t>(), 8);
  EXPECT_TRUE(value("next", "frozen").equal(value("run", "frozen")));
  EXPECT_FALSE(value("next", "weight").equal(value("run", "weight")));
}

TEST_F(Adapters, WrongSettingsAreNamed) {
  EXPECT_THAT(error_of_training("a", {"adapter.name=prob"}),
              HasSubstr("which has empty, misshapen, probe"));
  EXPECT_THAT(error_of_training("a", {"adapter.bytes=1"}), HasSubstr("'adapter.name' is missing"));
  EXPECT_THAT(error_of_training("a", {active_, "adapter.byte=1"}),
              HasSubstr("unknown key 'adapter.byte'"));
  EXPECT_THAT(error_of_training("a", {"train.parts=adapter"}), HasSubstr("set adapter.name"));
  EXPECT_THAT(error_of_training("a", {active_, "train.parts=adapter", "lora.rank=2"}),
              HasSubstr("dit or all"));
  EXPECT_THAT(error_of_training("a", {"adapter.name=misshapen"}),
              HasSubstr("after_step must return [1, 16,"));
  EXPECT_THAT(test::error_of(register_probe), HasSubstr("not yet registered"));

  train("run", {active_});
  EXPECT_THAT(error_of_training("b", {"adapter.name=empty"}, "run"),
              HasSubstr("start model has \"probe\""));
  EXPECT_THAT(error_of_training("run", {"adapter.name=empty"}),
              HasSubstr("adapter.name: probe -> empty"));
  EXPECT_THAT(error_of_training("a", {"optimizer.adapter_lr=0.1"}),
              HasSubstr("adapter_lr needs an adapter"));
  EXPECT_THAT(error_of_training("run", {}), HasSubstr("adapter.name: probe -> (not set)"));
  const Overrides pretraining = {"pretrain=decoder", "loss.pixel=mse", "loss.latent=off",
                                 "start=" + (folder_ / "run").string()};
  EXPECT_THAT(test::error_of([&] { open_run(extensions_, pretraining); }),
              HasSubstr("which pretraining cannot keep"));
}

TEST_F(Adapters, ALaterStageOrAResumeMayChangeSettingsThatKeepTheShapes) {
  const auto stored_settings = [&](const std::string& name) {
    return model::read_model_description(stored(name)).adapter;
  };
  train("run", {"adapter={name: slip, width: 8, strength: 2}"});
  EXPECT_THAT(log_of("same", {"optimizer.weight_decay=0"}, "run"), Not(HasSubstr("changed since")));
  EXPECT_THAT(log_of("next", {"adapter.strength=0", "optimizer.weight_decay=0"}, "run"),
              HasSubstr("changed since the start model: adapter.strength: 2 -> 0\n"));
  for (const char* name : {"next", "next/checkpoints/step-00000002"}) {
    EXPECT_THAT(stored_settings(name), HasSubstr("strength: 0, width: 8")) << name;
  }
  EXPECT_TRUE(value("next", "up").equal(value("run", "up"))) << "strength 0 gives no gradient";
  EXPECT_FALSE(value("same", "up").equal(value("run", "up")));
  EXPECT_THAT(error_of_training("wide", {"adapter.width=9"}, "run"),
              HasSubstr("settings (adapter.width: 8 -> 9) change its shapes"));

  EXPECT_THAT(error_of_training("run", {"adapter={name: slip, width: 9, strength: 2}"}),
              HasSubstr("holds another run (adapter.width: 8 -> 9)"));
  EXPECT_THAT(log_of("run", {"adapter={name: slip, width: 8}", "train.steps=3"}),
              HasSubstr("changed since step 2: adapter.strength: 2 -> 1\n"));
  EXPECT_THAT(stored_settings("run"), HasSubstr("strength: 1,"));
}

TEST_F(Adapters, ItsOwnLearningRateFollowsTheSchedule) {
  train("default", {active_});
  train("same", {active_, "optimizer.adapter_lr=0.01"});
  EXPECT_EQ(hash("same", "adapter"), hash("default", "adapter"));
  EXPECT_EQ(hash("same", "dit"), hash("default", "dit"));

  const std::string schedule = "optimizer={warmup: 4, clip: off}";
  train("alone", {active_, schedule, "optimizer.lr=0.02", "train.parts=adapter"});
  train("own", {active_, schedule, "optimizer.lr=0", "optimizer.adapter_lr=0.02"});
  EXPECT_EQ(hash("own", "dit"), hash("base", "dit"));
  EXPECT_TRUE(at::allclose(value("own", "gains"), value("alone", "gains"), 0, 1e-6));
  EXPECT_GT((value("own", "gains") - 1).abs().max().item<double>(), 1e-3);
  EXPECT_EQ(read_curves(folder_ / "own").at("adapter_rate"),
            read_curves(folder_ / "alone").at("rate"));
}

TEST_F(Adapters, StepsDoNotRewriteItsFrozenParameters) {
  std::vector<std::int64_t> versions;
  extensions_.on_step = [&](StepInfo& info) {
    const checkpoint::StateDict frozen(info.model.frozen().begin(), info.model.frozen().end());
    versions.push_back(frozen.at("adapter.frozen")._version());
  };
  train("run", {active_});
  ASSERT_EQ(versions.size(), 2U);
  EXPECT_EQ(versions[0], versions[1]);
  EXPECT_TRUE(value(step_2_, "frozen").equal(value("run", "frozen")));
}

TEST_F(Adapters, ConversionsKeepItOrRefuse) {
  train("run", {active_, "lora.rank=2"});
  const auto convert = [&](const std::string& command) {
    std::filesystem::remove_all(folder_ / "out");
    return shell(test::forked("oasis-convert " + command));
  };
  train("other", {"lora.rank=2", "seed=1", "projector=frozen"});
  for (const char* command : {"pack run out --precision bf16", "average --out out run run",
                              "student --model run out --widths 8,8,8,8",
                              "merge --model run --lora other/model/dit_lora.safetensors out",
                              "import --dit base/dit.safetensors --model run out"}) {
    ASSERT_EQ(convert(command), 0) << command << said();
    const model::ModelFolder out = stored("out");
    const std::string file = weights_name(out, "adapter");
    for (const auto& [name, tensor] : read_weights(stored("run"), "adapter_ema.safetensors")) {
      EXPECT_TRUE(read_weights(out, file).at(name).equal(tensor)) << command << name;
    }
    EXPECT_NE(model::Network::load(out.path).adapter, nullptr) << command;
  }
  for (const char* command : {"export --model run --out out", "init --like run/model out"}) {
    EXPECT_EQ(convert(command), 2) << command;
    EXPECT_THAT(said(), HasSubstr("has the adapter 'probe'")) << command;
  }
  EXPECT_EQ(convert("average --out out other run"), 2);

  train("short", {active_, "lora.rank=2", "train.steps=1"});
  ASSERT_EQ(convert("average --out out short run"), 0) << said();
  const auto mean = read_weights(stored("out"), "adapter.safetensors");
  EXPECT_FALSE(read_metadata(stored("out"), "adapter.safetensors").contains("adapter_summary"));
  ASSERT_FALSE(value("short", "passes").equal(value("run", "passes")));
  EXPECT_TRUE(mean.at("passes").equal(value("short", "passes")));
  EXPECT_TRUE(at::allclose(2 * mean.at("mean"), value("short", "mean") + value("run", "mean")));
}

TEST_F(Adapters, ThePlansCountItsParametersAndActivations) {
  const auto plan = [&](const Overrides& more) {
    const TrainConfig config = load_train_config(file_, settings("run", more), ConfigUse::training,
                                                 supplied_by(extensions_));
    return plan_memory(describe_start(config), config, 1);
  };
  constexpr std::int64_t tokens = 32, parameters = 3 + 32 * 32;
  const Overrides stated = {active_, "adapter.bytes=1000"};
  EXPECT_EQ(plan(stated).dit - plan({}).dit, 2000 * tokens);
  EXPECT_EQ(plan(stated).gradients - plan({}).gradients, 4 * parameters);
  EXPECT_EQ(plan({active_, "train.parts=adapter"}).gradients, 4 * parameters);
  train("run", stated);
  EXPECT_EQ(open("run")->latent_cost(5, 16, 16).working_bytes,
            open("base")->latent_cost(5, 16, 16).working_bytes + 1000 * tokens);
}

}  // namespace
}  // namespace oasis::train::testing

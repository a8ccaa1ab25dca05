// An adapter in training, in the model's folder, and in all that reads that folder.
#include <gmock/gmock.h>

#include <mutex>

#include "../loop/toy_run.h"
#include "catalogue/install.h"
#include "model/model_files.h"
#include "oasis/routing/routing_model.h"
#include "oasis/train/training_network.h"
#include "probe_adapter.h"
#include "support/error_of.h"
#include "support/forked.h"
#include "train/memory_plan.h"
#include "train/run/training_log.h"
#include "train/start_model.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;

struct MisshapenAdapter : model::Adapter {
  at::Tensor after_step(const at::Tensor& z_h, const at::Tensor& /*z_l*/) override {
    return z_h[0];
  }
};

class Adapters : public ToyRun {
 protected:
  Adapters() {
    static std::once_flag once;
    std::call_once(once, [] {
      register_probe();
      model::register_adapter("empty",
                              [](auto&&...) { return std::make_shared<model::Adapter>(); });
      model::register_adapter("misshapen",
                              [](auto&&...) { return std::make_shared<MisshapenAdapter>(); });
    });
    model::ModelDescription about = smallest_model();
    about.dit.layers = 2;
    about.projector = model::ProjectorMode::upsampled_8x;
    model::initialise_model_folder(folder_ / "base", about, 3);
    wake_last_layer(folder_ / "base", "dit.safetensors", "head.head");
    wake_last_layer(folder_ / "base", "decoder.safetensors", about.decoder->zero_layer());
  }

  Overrides settings(const std::string& name, Overrides more,
                     const std::string& start = "base") const {
    more.insert(more.begin(),
                {"output=" + (folder_ / name).string(), "start=" + (folder_ / start).string(),
                 "head_map=all_global", "loss.pixel=mse", "loss.latent=off",
                 "data={frames: 5, width: 64, height: 64}"});
    return more;
  }

  void train(const std::string& name, const Overrides& more,
             const std::string& start = "base") const {
    Trainer trainer = open_run(extensions_, settings(name, more, start));
    trainer.resume();
    trainer.run();
  }

  std::string refusal(const std::string& name, const Overrides& more,
                      const std::string& start = "base") const {
    return test::error_of([&] { train(name, more, start); });
  }

  model::ModelFolder stored(const std::string& name) const {
    return catalogue::find_model(folder_ / name);
  }
  std::string hash(const std::string& name, const std::string& part) const {
    return hash_of_file(stored(name), part + ".safetensors");
  }
  at::Tensor value(const std::string& name, const std::string& key) const {
    return read_weights(stored(name), "adapter.safetensors").at(key);
  }
  std::unique_ptr<model::OasisModel> open(const std::string& name) const {
    return model::OasisModel::load(stored(name), {});
  }

  const std::string active_ = "adapter={name: probe, gains: [1, 1, 1]}";
  const std::string step_2_ = "run/checkpoints/step-00000002";
  const at::Tensor lq_ = WavesSource().sample(0).lq.unsqueeze(0);
  Extensions extensions_{.samples = std::make_shared<WavesSource>()};
};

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
  EXPECT_THAT(refusal("a", {"adapter.name=prob"}), HasSubstr("which has empty, misshapen, probe"));
  EXPECT_THAT(refusal("a", {"adapter.bytes=1"}), HasSubstr("'adapter.name' is missing"));
  EXPECT_THAT(refusal("a", {active_, "adapter.byte=1"}), HasSubstr("unknown key 'adapter.byte'"));
  EXPECT_THAT(refusal("a", {"train.parts=adapter"}), HasSubstr("set adapter.name"));
  EXPECT_THAT(refusal("a", {active_, "train.parts=adapter", "lora.rank=2"}),
              HasSubstr("dit or all"));
  EXPECT_THAT(refusal("a", {"adapter.name=misshapen"}),
              HasSubstr("after_step must return [1, 16,"));
  EXPECT_THAT(test::error_of(register_probe), HasSubstr("not yet registered"));

  train("run", {active_});
  EXPECT_THAT(refusal("b", {"adapter.name=empty"}, "run"), HasSubstr("start model has \"probe\""));
  EXPECT_THAT(refusal("b", {"adapter.dropout.rate=0"}, "run"),
              HasSubstr("adapter.dropout.rate is 0, but the start model has 0.5"));
  EXPECT_THAT(refusal("run", {active_, "adapter.bytes=1"}), HasSubstr("adapter.bytes: 0 -> 1"));
  EXPECT_THAT(refusal("run", {}), HasSubstr("adapter.name: probe -> (not set)"));
  const Overrides pretraining = {"pretrain=decoder", "loss.pixel=mse", "loss.latent=off",
                                 "start=" + (folder_ / "run").string()};
  EXPECT_THAT(test::error_of([&] { open_run(extensions_, pretraining); }),
              HasSubstr("which pretraining cannot keep"));
}

TEST_F(Adapters, ConversionsKeepItOrRefuse) {
  train("run", {active_, "lora.rank=2"});
  const auto convert = [&](const std::string& command) {
    std::filesystem::remove_all(folder_ / "out");
    return shell(test::forked("oasis-convert " + command));
  };
  train("other", {"lora.rank=2", "seed=1"});
  for (const char* command : {"pack run out --precision bf16", "average --out out run run",
                              "student --model run out --widths 8,8,8,8",
                              "merge --model run --lora other/model/dit_lora.safetensors out",
                              "import --dit base/dit.safetensors --model run out"}) {
    ASSERT_EQ(convert(command), 0) << command << said();
    const model::ModelFolder out = stored("out");
    EXPECT_EQ(hash_of_file(out, weights_name(out, "adapter")), hash("run", "adapter_ema"))
        << command;
    EXPECT_NE(model::Network::load(out.path).adapter, nullptr) << command;
  }
  for (const char* command : {"export --model run --out out", "init --like run/model out"}) {
    EXPECT_EQ(convert(command), 2) << command;
    EXPECT_THAT(said(), HasSubstr("has the adapter 'probe'")) << command;
  }
  EXPECT_EQ(convert("average --out out other run"), 2);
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

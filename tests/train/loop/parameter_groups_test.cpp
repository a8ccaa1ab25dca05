#include "train/parameter_groups.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "../adapters/adapters_fixture.h"
#include "on_ranks.h"
#include "trainable/saved_state.h"

namespace oasis::train::testing {
namespace {

using ::testing::HasSubstr;

TEST(UpdateRules, TheFirstMatchScalesTheRateThatAParameterWouldHave) {
  AdamW::Parameters parameters;
  for (const char* name : {"dit.modulation", "dit.ffn.w", "adapter.ffn.w", "critic.ffn.w"}) {
    parameters.emplace_back(name, at::zeros({2, 2}));
  }
  AdamWOptions options;
  options.rate.base = 1;
  options.muon_rate = 2;
  options.adapter_rate = 3;
  options.critic = CriticOptions{.rate = 4};
  options.groups = {{"adapter.*", 100, 5}, {"*.w", 10, 7}};
  using ::testing::FieldsAre;
  EXPECT_THAT(assign_update_rules(parameters, options, 1),
              ::testing::ElementsAre(
                  FieldsAre(1, 0, false, false, 0), FieldsAre(20, 0.01, true, false, 7),
                  FieldsAre(300, 0.01, false, false, 5), FieldsAre(40, 0.01, false, true, 7)));
}

// "late" is a critic that is clipped along with the model.
TEST(PausedParameters, KeepTheirStateAndTheirGradientHasNoEffect) {
  const auto work = [](const std::shared_ptr<Comm>& comm) {
    const AdamW::Parameters parameters = {
        {"model", at::ones({2, 2})}, {"critic", at::ones({1, 2})}, {"late", at::ones({2, 2})}};
    AdamWOptions options;
    options.max_grad_norm = 100;
    options.rate.base = 0.1;
    options.groups = {{"late", 1, 2}};
    AdamW optimizer(parameters, assign_update_rules(parameters, options, 2), options, comm);
    const auto gradient = [](double late) { return at::cat({at::ones({6}), at::full({4}, late)}); };
    EXPECT_TRUE(optimizer.takes(gradient(NAN)));
    for (const double late : {1e6, std::nan("")}) {
      EXPECT_DOUBLE_EQ(optimizer.step(gradient(late)).grad_norm, std::sqrt(6));
    }
    EXPECT_TRUE(parameters[2].second.equal(at::ones({2, 2})));
    EXPECT_FALSE(optimizer.takes(gradient(NAN)));
    EXPECT_DOUBLE_EQ(optimizer.step(gradient(1)).grad_norm, std::sqrt(10));
    return parameters[2].second;
  };
  // With its own bias correction, Adam's first update has the size of the learning rate.
  for (const int world : {1, 2}) {
    EXPECT_TRUE(on_ranks(world, work).allclose(at::full({2, 2}, 1 - 0.1 * 0.01 - 0.1))) << world;
  }
}

class GroupedRuns : public ToyRun {
 protected:
  static Extensions with_critic() {
    const auto loss = [](const LossInputs& in, const at::Tensor& weight) {
      return (in.latent + in.step).sin().sum() + (weight * in.step).cos().sum();
    };
    return with_terms({std::make_shared<ToyCritic>("critic", toy_weight(2, 7), loss)});
  }

  /// Trains or resumes the run `name` until `steps`, and returns its optimizer state.
  checkpoint::StateDict train(const std::string& name, int steps, const std::string& groups) const {
    Trainer trainer = open_run(
        with_critic(), {"output=" + (folder_ / name).string(), fmt::format("train.steps={}", steps),
                        "optimizer.critic_updates=2", "optimizer.groups=" + groups});
    trainer.resume();
    trainer.run();
    return read_checkpoint(folder_ / name / "checkpoints" / checkpoint_name(steps)).shards[0];
  }

  std::string refusal(const Overrides& overrides) const {
    return test::error_of([&] { open_run(with_critic(), overrides); });
  }
};

TEST_F(GroupedRuns, ResumeToTheSameBitsOnEitherSideOfFromStep) {
  const std::string groups =
      "[{match: 'toy.*', from_step: 3}, {match: '*.weight', from_step: 3, lr_factor: 2}]";
  const checkpoint::StateDict whole = train("whole", 8, groups);
  EXPECT_EQ(whole.at("updates.toy.weight").item<int>(), 3);
  EXPECT_EQ(whole.at("updates.critic.weight").item<int>(), 5);
  for (const int steps : {2, 3, 5}) train("resumed", steps, groups);
  const checkpoint::StateDict resumed = train("resumed", 8, groups);
  ASSERT_EQ(resumed.size(), whole.size());
  for (const auto& [name, tensor] : whole) EXPECT_TRUE(resumed.at(name).equal(tensor)) << name;
}

TEST_F(GroupedRuns, AResumeMayPauseAParameterAndKeepsItsMoments) {
  const checkpoint::StateDict before = train("run", 2, "[]");
  const checkpoint::StateDict paused = train("run", 4, "[{match: 'toy.*', from_step: 9}]");
  for (const char* kind : {"master", "exp_avg", "exp_avg_sq"}) {
    EXPECT_TRUE(paused.at(kind).slice(0, 0, 9).equal(before.at(kind).slice(0, 0, 9))) << kind;
    EXPECT_FALSE(paused.at(kind).equal(before.at(kind))) << kind;
  }
  EXPECT_FALSE(before.contains("updates.toy.weight"));
  EXPECT_FALSE(paused.contains("updates.critic.weight"));
  EXPECT_EQ(train("run", 6, "[]").at("updates.toy.weight").item<int>(), 2);
}

TEST_F(GroupedRuns, SettingsThatCannotWorkAreRefused) {
  EXPECT_THAT(refusal({"optimizer.groups=[{match: toy}]"}),
              ::testing::ContainsRegex("'toy' matches no trained .* critic.weight, toy.weight"));
  const std::vector<std::pair<Overrides, std::string>> cases = {
      {{"optimizer.groups=[{lr_factor: 2}]"}, "'optimizer.groups[0].match' is missing"},
      {{"optimizer.groups=[{match: '*', lr: 2}]"}, "unknown key 'optimizer.groups[0].lr'"},
      {{"optimizer.groups=[{match: '*', lr_factor: -1}]"}, "lr_factor must be at least 0"},
      {{"optimizer.groups=[{match: '*', from_step: -1}]"}, "from_step must be at least 0"},
      {{"optimizer.min_lr=1e-3"}, "linear or cosine"},
      {{"optimizer.min_lr=0.1", "optimizer.schedule=cosine"}, "must not exceed"},
      {{"optimizer.schedule=multistep"}, "needs optimizer.milestones"},
      {{"optimizer.milestones=[3]"}, "need optimizer.schedule: multistep"},
      {{"optimizer.milestones=[-3]", "optimizer.schedule=multistep"}, "at least 0"},
      {{"optimizer.gamma=0"}, "above 0"}};
  for (const auto& [overrides, message] : cases)
    EXPECT_THAT(refusal(overrides), HasSubstr(message));
}

using GroupedOasis = Adapters;

TEST_F(GroupedOasis, LoraAndAdaptersHaveGroupsWhoseSizesAreReported) {
  const std::string log = log_of(
      "run", {active_, "lora.rank=2", "train.offload=on",
              "optimizer.groups=[{match: 'lora.*', from_step: 2}, {match: 'projector.*.bias', "
              "lr_factor: 10}, {match: 'adapter.*', from_step: 1}, {match: 'lora.*.ffn.*'}]"});
  EXPECT_THAT(log, HasSubstr("'projector.*.bias' has 16 parameters (lr_factor 10, from_step 0)\n"));
  EXPECT_THAT(log, HasSubstr("from_step 2), which stay paused until this run ends"));
  EXPECT_THAT(log, HasSubstr("'lora.*.ffn.*' has no effect"));
  const TrainingState saved = read_checkpoint(folder_ / step_2_);
  const checkpoint::StateDict& shard = saved.shards[0];
  for (const auto& [name, shape] : saved.composition->parameters) {
    const int expected = name.starts_with("lora.") ? 0 : name.starts_with("adapter.") ? 1 : 2;
    EXPECT_EQ(shard.at(expected == 2 ? "updates" : "updates." + name).item<int>(), expected);
  }
}

}  // namespace
}  // namespace oasis::train::testing

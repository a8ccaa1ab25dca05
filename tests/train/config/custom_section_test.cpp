#include <gmock/gmock.h>

#include "../loop/toy_run.h"
#include "support/error_of.h"
#include "train/memory_plan.h"
#include "train/training_plan.h"

namespace oasis::train::testing {
namespace {

class CustomKeys : public ToyRun {
 protected:
  TrainConfig load(const Overrides& overrides, ConfigUse use = ConfigUse::training) const {
    write_file("parent.yaml", "base: toy.yaml\ncustom: {weight: 2, critic: {width: 8}}\n");
    const auto file = write_file("child.yaml", "base: parent.yaml\ncustom: {critic: {name: a}}\n");
    return load_train_config(file, overrides, use, supplied_by(extensions_));
  }

  Extensions extensions_ = with_terms({});
};

TEST_F(CustomKeys, ValuesComeFromBasesOverridesAndFallbacks) {
  extensions_.configure = [](const CustomSettings& custom) {
    EXPECT_EQ(custom.number("weight", 1), 0.5);
    EXPECT_EQ(custom.text("critic.name"), "a");
    EXPECT_TRUE(custom.boolean("absent.flag", true));
    EXPECT_THAT(custom.numbers("times"), ::testing::ElementsAre(250, 500));
    return ExtensionNeeds{.trained_parameters = custom.integer("critic.width")};
  };
  EXPECT_EQ(load({"custom.weight=0.5", "custom.times=[250, 500]"}).needs.trained_parameters, 8);
}

TEST_F(CustomKeys, MistakesAreNamed) {
  extensions_.configure = [](const CustomSettings& custom) {
    custom.number("weight");
    custom.text("critic.name");
    return ExtensionNeeds{.frozen_bytes = custom.integer("critic.width")};
  };
  const std::map<std::string, std::string> cases = {
      {"custom.critic.widt=1", "unknown key 'custom.critic.widt'; did you mean 'width'?"},
      {"custom.other.key=1", "unknown key 'custom.other'"},
      {"custom.weight=high", "'custom.weight' should be a number"},
      {"custom={weight: 1}", "'custom.critic.name' is missing"},
      {"custom=3", "'custom' should be a mapping"},
      {"custom.critic.width=-1", "negative size"}};
  for (const auto& each : cases) {
    EXPECT_THAT(test::error_of([&] { load({each.first}); }), ::testing::HasSubstr(each.second));
  }
}

TEST_F(CustomKeys, WithoutAReaderOnlyDataCommandsAcceptThem) {
  EXPECT_THAT(test::error_of([&] { load({}); }),
              ::testing::HasSubstr("unknown key 'custom.critic'"));
  EXPECT_NO_THROW(load({}, ConfigUse::data));
}

TEST(StatedNeeds, TheMemoryPlanIncludesThem) {
  constexpr std::int64_t billion = 1'000'000'000;
  const model::ModelDescription about = model::wan_1_3b_description();
  TrainConfig config;
  config.recompute = Recompute::dit;
  const MemoryPlan plain = plan_memory(about, config, 1);
  const TrainingRoom room{.vram = plain.reserved()};
  EXPECT_FALSE(fastest_plan(about, config, room).offload);

  config.needs = {
      .trained_parameters = billion, .frozen_bytes = billion, .activation_bytes = billion};
  // A parameter has five float32 values: itself, its gradient, its master copy and two moments.
  EXPECT_NEAR(plan_memory(about, config, 1).peak() - plain.peak(), (20 + 1 + 1) * billion, 8);
  const TrainingPlan offloaded = fastest_plan(about, config, room);
  EXPECT_TRUE(offloaded.offload);

  config.needs = {.velocity_calls = 2};
  config.offload = Offload::on;
  EXPECT_EQ(plan_memory(about, config, 1).dit, 3 * plain.dit);
  EXPECT_GE(offloaded.host - fastest_plan(about, config, room).host, 12 * billion);
}

}  // namespace
}  // namespace oasis::train::testing

// `optimizer.lr`, the alternative spelling of `optimizer.rate`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "../train_program.h"
#include "oasis/core/error.h"
#include "support/error_of.h"
#include "train/train_config.h"

namespace oasis::train {
namespace {

class LearningRateKey : public TrainProgram {
 protected:
  /// Writes a configuration that extends `base`. The fixture's config.yaml has `rate: 3.0e-3`.
  void extend(const std::string& name, const std::string& base, const std::string& text) const {
    std::ofstream(folder_ / name) << "base: " << base << "\n" << text << "\n";
  }

  double rate_of(const std::string& name, const std::vector<std::string>& overrides = {}) const {
    return load_train_config(folder_ / name, overrides).optimizer.rate.base;
  }

  std::string refusal_of(const std::string& name,
                         const std::vector<std::string>& overrides = {}) const {
    return test::error_of(ExitCode::usage, [&] { rate_of(name, overrides); });
  }
};

TEST_F(LearningRateKey, AFileOverridesEitherSpellingInItsBase) {
  extend("lr.yaml", "config.yaml", "optimizer: {lr: 0.25}");
  extend("rate.yaml", "lr.yaml", "optimizer: {rate: 0.5}");
  extend("neither.yaml", "lr.yaml", "optimizer: {warmup: 9}");
  EXPECT_EQ(rate_of("lr.yaml"), 0.25);
  EXPECT_EQ(rate_of("rate.yaml"), 0.5);
  EXPECT_EQ(rate_of("neither.yaml"), 0.25);
  EXPECT_EQ(load_train_config(folder_ / "lr.yaml").optimizer.rate.warmup_steps, 4);
}

TEST_F(LearningRateKey, TheLastOverrideWins) {
  extend("lr.yaml", "config.yaml", "optimizer: {lr: 0.25}");
  EXPECT_EQ(rate_of("config.yaml", {"optimizer.lr=0.5"}), 0.5);
  EXPECT_EQ(rate_of("lr.yaml", {"optimizer.rate=0.5"}), 0.5);
  EXPECT_EQ(rate_of("lr.yaml", {"optimizer.rate=0.5", "optimizer.lr=0.75"}), 0.75);
  EXPECT_EQ(rate_of("config.yaml", {"optimizer=", "optimizer.lr=0.5"}), 0.5);
}

TEST_F(LearningRateKey, BothSpellingsInOnePlaceAreAnError) {
  extend("both.yaml", "config.yaml", "optimizer:\n  rate: 0.5\n  lr: 0.5");
  extend("child.yaml", "both.yaml", "optimizer: {lr: 0.25}");
  const auto names_both =
      ::testing::HasSubstr("both.yaml:4: 'optimizer.lr' is another spelling of 'optimizer.rate'");
  EXPECT_THAT(refusal_of("both.yaml"), names_both);
  EXPECT_THAT(refusal_of("both.yaml", {"optimizer.lr=0.25"}), names_both);
  EXPECT_THAT(refusal_of("child.yaml"), names_both);
  EXPECT_THAT(refusal_of("config.yaml", {"optimizer={lr: 0.5, rate: 0.25}"}),
              ::testing::HasSubstr("is another spelling of"));
}

TEST_F(LearningRateKey, ErrorsCiteTheLine) {
  extend("large.yaml", "config.yaml", "optimizer: {rate: 5}");
  extend("misplaced.yaml", "config.yaml", "train: {lr: 0.5}");
  EXPECT_THAT(refusal_of("large.yaml"),
              ::testing::HasSubstr("large.yaml:2: lr must be from 0 to 1"));
  EXPECT_THAT(refusal_of("misplaced.yaml"), ::testing::HasSubstr("unknown key 'train.lr'"));
}

TEST_F(LearningRateKey, ChangesTheLearningRateOfAResumedRun) {
  const auto train_and_resume = [&](const std::string& output, const std::string& setting) {
    ASSERT_EQ(run(output, {"--set", "train.steps=1"}), 0) << log(output);
    ASSERT_EQ(run(output, {"--set", "train.steps=2", "--resume", "auto", "--set", setting}), 0)
        << log(output);
  };
  train_and_resume("lr", "optimizer.lr=0.02");
  train_and_resume("rate", "optimizer.rate=0.02");
  train_and_resume("unchanged", "optimizer.lr=3.0e-3");
  expect_same_model("lr", "rate");
  EXPECT_GT(distance("lr", "unchanged"), 0);
}

}  // namespace
}  // namespace oasis::train

#include <gmock/gmock.h>

#include "support/error_of.h"
#include "toy_run.h"

namespace oasis::train::testing {
namespace {

class ResumedExtensions : public ToyRun {
 protected:
  static std::shared_ptr<const LossTerm> critic(const std::string& name, int rows, int columns) {
    return std::make_shared<ToyCritic>(
        name, toy_weight(rows, columns),
        [](const auto&, const auto& weight) { return weight.sum(); });
  }

  static std::shared_ptr<const LossTerm> plain(const std::string& name) {
    return make_loss_term(name, 1, [](const LossInputs& in) { return in.latent.sum(); });
  }

  /// Trains up to `steps`, and returns what the run has logged.
  std::string resume_until(int steps, const Extensions& extensions) const {
    Trainer trainer = open_run(extensions, {"train.steps=" + std::to_string(steps)});
    ::testing::internal::CaptureStderr();
    trainer.resume();
    trainer.run();
    return ::testing::internal::GetCapturedStderr();
  }
};

TEST_F(ResumedExtensions, OtherParametersAreRefusedWithTheFirstDifference) {
  const auto a = critic("a", 1, 3), b = critic("b", 1, 5);
  resume_until(2, with_terms({a, b}));
  const std::string listing = "find run -type f ! -name '*lock' | sort | xargs cksum";
  ASSERT_EQ(shell(listing + " > before"), 0);
  const std::map<std::string, LossTerms> cases = {
      {"2 was 'a.weight' [1, 3] and is now 'b.weight' [1, 5]", {b, a}},
      {"3 was 'b.weight' [1, 5] and is now 'c.weight' [1, 5]", {a, critic("c", 1, 5)}},
      {"3 was 'b.weight' [1, 5] and is now 'b.weight' [5, 1]", {a, critic("b", 5, 1)}},
      {"3 was 'b.weight' [1, 5] and is now absent", {a}},
      {"4 was absent and is now 'c.weight' [1, 1]", {a, b, critic("c", 1, 1)}}};
  for (const auto& [message, terms] : cases) {
    Trainer trainer = open_run(with_terms(terms));
    EXPECT_THAT(test::error_of([&] { trainer.resume(); }), ::testing::HasSubstr(message));
  }
  EXPECT_EQ(shell(listing + " | diff before -"), 0) << said();
}

TEST_F(ResumedExtensions, OtherExtensionsAndLossValuesGiveAWarning) {
  using ::testing::HasSubstr;
  resume_until(1, with_terms({plain("a"), plain("b")}));
  EXPECT_THAT(resume_until(2, with_terms({plain("b"), plain("a")})),
              ::testing::Not(HasSubstr("are now")));
  Extensions other = with_terms({plain("a"), plain("c")});
  other.on_step = [](StepInfo&) {};
  const std::string logged = resume_until(3, other);
  EXPECT_THAT(logged, HasSubstr("custom loss values were [a, b] and are now [a, c]"));
  EXPECT_THAT(logged,
              HasSubstr("[losses, model, samples] and are now [losses, model, on_step, samples]"));
}

TEST_F(ResumedExtensions, ARunWithoutAnyOfItsLossesTakesNoStep) {
  resume_until(1, with_terms({plain("a")}));
  Extensions without = with_terms({});
  const auto error_of_resume = [&](const char* steps) {
    return test::error_of([&] { open_run(without, {"loss.pixel=mse", steps}).resume(); });
  };
  EXPECT_THAT(error_of_resume("train.steps=2"), ::testing::HasSubstr("and now has none"));
  without.losses = {};
  EXPECT_THAT(error_of_resume("train.steps=2"), ::testing::HasSubstr("and now has none"));
  EXPECT_EQ(error_of_resume("train.steps=1"), "");
}

}  // namespace
}  // namespace oasis::train::testing

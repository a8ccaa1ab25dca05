// Settings are refused where they are written, and before any work is done.
#include "../saved_runs_fixture.h"

namespace oasis::train {
namespace {

class RefusedSettings : public SavedRuns {};

TEST_F(RefusedSettings, PlanAndTrainingRefuseWhatTheStartModelRulesOut) {
  expect(0, "oasis-convert init --size nano --vae wan && cp -r wan untouched");
  const std::map<std::string, std::string> messages = {
      {"train.parts=all", "the VAE decoder stays frozen"},
      {"optimizer.critic_lr=0.1", "need a loss with parameters"},
      {"'optimizer.groups=[{match: decoder.*}]'", "matches no trained parameter"},
      {"lora.rank=4096", "lora.rank 4096 is larger"},
      {"train.condition_dropout=0.5", "needs a decoder conditioned"},
      {"loss.equivariance=1", "needs a rescaler"},
      {"loss.latent=1 --set loss.latent_target=projector", "cannot encode HQ frames"}};
  for (const auto& [setting, message] : messages) {
    const std::string options =
        "--out run --set start=wan --set projector_init=ridge --set train.parts=dit --set " +
        setting;
    EXPECT_THAT(train(options + " --plan", 2), ::testing::HasSubstr(message));
    EXPECT_THAT(train(options, 2), ::testing::HasSubstr(message));
  }
  expect(0, "diff -r wan untouched");
  EXPECT_THAT(train("--out run --plan --set projector_init=ridge", 2),
              ::testing::HasSubstr("the Wan encoder is required"));
}

TEST_F(RefusedSettings, AnErrorCitesTheSettingAndNotItsSection) {
  EXPECT_THAT(train("--out run --set train.parts=dit --set optimizer.muon=0.01", 2),
              ::testing::HasSubstr("error: --set optimizer.muon=0.01: optimizer.muon is only"));
}

TEST_F(RefusedSettings, PrintConfigWarnsAndStillPrints) {
  const auto warnings = [this](const std::string& setting) {
    std::string text = expect(
        0, "oasis-train --config config.yaml --print-config --set " + setting + " > printed");
    EXPECT_THAT(read_file("printed"), ::testing::HasSubstr(setting + "\n"));
    return text;
  };
  EXPECT_THAT(warnings("loss.colour=1"), ::testing::ContainsRegex("^warning: .*colour"));
  EXPECT_THAT(warnings("data.frames=30"), ::testing::ContainsRegex("^warning: .*frames"));
  EXPECT_EQ(warnings("data.train=not-downloaded-yet"), "");
}

}  // namespace
}  // namespace oasis::train

#include "train/run/blur_watch.h"

#include <gmock/gmock.h>

#include <vector>

#include "../small_run.h"
#include "oasis/core/log.h"
#include "train/loop/training_loop.h"

namespace oasis::train {
namespace {

/// The warning for a run that validates at every step; bicubic has a sharpness of 0.16.
std::string blur_warning(const std::vector<double>& sharpness, double warp_ratio, double gain,
                         const LossConfig& loss = {}) {
  std::map<std::string, Curve> curves;
  std::int64_t step = 0;
  for (const double each : sharpness) {
    const LogRow row = {{"loss/warp", 0.02 * warp_ratio},
                        {"loss/warp_truth", 0.02},
                        {"validation/sharpness", each},
                        {"validation/sharpness_bicubic", 0.16},
                        {"validation/gain_db", gain}};
    ++step;
    for (const auto& [name, value] : row) curves[name].emplace_back(step, value);
  }
  return describe_blur(curves, loss);
}

TEST(BlurWatch, WarnsOfEitherSignOnlyIfItPersists) {
  using ::testing::HasSubstr;
  EXPECT_THAT(blur_warning({0.3, 0.3, 0.3, 0.3}, 0.4, 1), HasSubstr("below loss/warp_truth"));
  EXPECT_EQ(blur_warning({0.3, 0.3, 0.3}, 0.4, 1), "") << "too early";
  EXPECT_EQ(blur_warning({0.3, 0.31, 0.32, 0.33}, 0.4, 1), "") << "it is becoming sharper";
  EXPECT_EQ(blur_warning({0.164, 0.162, 0.158, 0.153}, 0.9, -1), "") << "the tutorial's run";

  LossConfig loss;
  loss.warp = 3;
  const std::vector soft = {0.139, 0.133, 0.131, 0.129};
  EXPECT_THAT(blur_warning(soft, 1.4, -1, loss), HasSubstr("--set loss.warp=1 "));
  EXPECT_EQ(blur_warning(soft, 1.4, 1, loss), "") << "it denoises";
  EXPECT_EQ(blur_warning({0.16, 0.16, 0.131, 0.129}, 1.4, -1, loss), "");
}

TEST(BlurWatch, StartsAgainWhenTheValidationClipsChange) {
  std::map<std::string, Curve> curves;
  for (std::int64_t step = 1; step <= 6; ++step) {
    const bool is_new = step >= 3;
    curves["validation/sharpness"].emplace_back(step, is_new ? 0.1 : 0.4);
    curves["validation/sharpness_bicubic"].emplace_back(step, is_new ? 0.2 : 0.8);
    curves["validation/gain_db"].emplace_back(step, -1);
    EXPECT_EQ(describe_blur(curves, {}, is_new ? 3 : 0).empty(), step < 6) << step;
  }
}

#ifdef OASIS_WITH_MEDIA
TEST(BlurWatch, TheTrainerWarnsOnceAndCountsValidationsBeforeAResume) {
  const testing::Scratch scratch;
  TrainConfig config;
  config.output = scratch / "run";
  config.kind = testing::kind_with(scratch.path(), {"network={channels: 4, layers: 1}"});
  config.global_batch = config.validate_every = config.data.threads = 1;
  config.loss.latent = 0;
  config.loss.flow = FlowKind::dis;
  const Validation blurred = [](TrainableModel&, std::int64_t) {
    return ValidationResult{0,
                            {{"validation/sharpness", 0.1},
                             {"validation/sharpness_bicubic", 0.2},
                             {"validation/gain_db", -1}}};
  };
  log::set_level(log::Level::warn);
  ::testing::internal::CaptureStderr();
  for (const std::int64_t steps : {2, 6}) {
    config.steps = steps;
    Trainer trainer = testing::cpu_trainer(config, testing::small_waves(), blurred);
    trainer.resume();
    trainer.run();
  }
  const std::string said = ::testing::internal::GetCapturedStderr();
  log::set_level(log::Level::info);
  EXPECT_THAT(said, ::testing::HasSubstr("step 4: the model seems to blur"));
  EXPECT_EQ(said.find("seems to blur"), said.rfind("seems to blur"));
}
#endif

}  // namespace
}  // namespace oasis::train

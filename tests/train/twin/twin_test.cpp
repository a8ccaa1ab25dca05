// The whole training step against an independent one in PyTorch (make_fixtures.py): projector,
// routed attention, decoder, losses, accumulation, clipping, warm-up, AdamW and the EMA.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "twin_run.h"

namespace oasis::train {
namespace {

using testing::TwinRun;

// For scale: with all heads global instead of routed, the weights are off by more than 0.1.
void expect_pytorchs_trajectory(const TwinRun& run, std::initializer_list<const char*> terms) {
  for (const char* term : terms) EXPECT_LT(run.curve_error(term), 3e-4) << term;
  EXPECT_LT(run.curve_error("grad_norm"), 3e-3);
  for (const char* kind : {"raw", "ema"}) {
    const double error = run.weight_error(kind);
    ::testing::Test::RecordProperty(kind, std::to_string(error));
    EXPECT_LT(error, 1e-2) << kind;
  }
}

TEST(PyTorchTwin, AllFourLosses) {
  expect_pytorchs_trajectory(TwinRun("all_losses"), {"loss", "latent", "pixel", "lpips", "warp"});
}

TEST(PyTorchTwin, GradientAccumulation) {
  expect_pytorchs_trajectory(TwinRun("two_samples"), {"loss", "latent", "pixel"});
}

TEST(PyTorchTwin, GroupsMilestonesL1AndTheFrameDifference) {
  expect_pytorchs_trajectory(TwinRun("recipe"), {"loss", "latent", "pixel", "frame_difference"});
}

}  // namespace
}  // namespace oasis::train

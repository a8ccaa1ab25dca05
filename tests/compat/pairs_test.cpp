// A run that a release began on LQ/HQ pairs resumes with the same samples.
#include <gtest/gtest.h>

#include "released.h"

namespace oasis::compat {
namespace {

class PairedRuns : public Released {};

TEST_P(PairedRuns, ResumeWithTheLossesOfAnUninterruptedRun) {
  for (const char* name : {"paired/pairs", "paired/run", "start", "train.yaml"}) copied(name);
  ASSERT_TRUE(
      succeeds("oasis-train --config train.yaml --set data.train=pairs --set train.steps=4 "
               "--resume --device cpu --threads 1"));
  expect_losses_of_4_steps(folder_ / "run/log.csv", kept("paired/log_of_4_steps.csv"));
}

INSTANTIATE_TEST_SUITE_P(, PairedRuns, testing::Values("309a23f0", "8480a6e9", "be821bc3"),
                         commit_of);

}  // namespace
}  // namespace oasis::compat

// A run's finished models survive when its checkpoints are deleted and training is repeated.
#include <gmock/gmock.h>

#include "../saved_runs_fixture.h"
#include "oasis/train/trainer.h"
#include "support/error_of.h"
#include "train/run/run_results.h"

namespace oasis::train {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

using FinishedWork = SavedRuns;

TEST_F(FinishedWork, AModelWithoutCheckpointsIsNotReplaced) {
  train("--out run");
  expect(0, "rm -r run/checkpoints && cp -r run before");
  EXPECT_THAT(train("--out run --set train.steps=1", 2), HasSubstr("--set start=run/model"));
  expect(2, "oasis-train --config config.yaml --out run --set train.steps=1");
#ifdef OASIS_WITH_MEDIA
  EXPECT_THAT(test::error_of([&] {
                const Trainer trainer(folder_ / "config.yaml",
                                      {"output=" + (folder_ / "run").string()}, "cpu");
              }),
              HasSubstr("is a finished model"));
#endif
  expect(0, "diff -r -x run.lock before run");
  train("--out further --set start=run/model --set train.steps=1");
}

TEST_F(FinishedWork, ABestModelWithoutCheckpointsIsSetAsideAndTheRunRestarts) {
  train("--out run");
  expect(0, "rm -r run/checkpoints && mv run/model run/best && cp -r run before");
  EXPECT_THAT(train("--out run --set train.steps=1"), HasSubstr("run/best-before-0"));
  expect(0, "diff -r before/best run/best-before-0 && cmp before/log.csv run/log-before-0.csv");
}

TEST_F(FinishedWork, ARunThatWasKilledBeforeItsFirstCheckpointRestartsQuietly) {
  train("--out run");
  expect(0,
         "cd run && rm -r checkpoints report.html run.json && mv model best && "
         "sed -i 's/{step: 2/{step: 0/' best/model.yaml");
  EXPECT_THAT(train("--out run"), Not(HasSubstr("-before-")));
}

TEST_F(FinishedWork, AModelThatIsNewerThanTheRemainingCheckpointsIsSetAside) {
  train("--out run --set train.steps=4");
  expect(0, "cp -r run/model run/best && rm -r " + kStep4 + " && cp -r run before");
  EXPECT_THAT(train("--out run --set train.steps=3"), HasSubstr("run/model-before-2"));
  expect(0,
         "diff -r before/model run/model-before-2 && diff -r before/best run/best-before-2 && "
         "cmp before/log.csv run/log-before-2.csv");
  EXPECT_THAT(train("--out run --set train.steps=4"), Not(HasSubstr("-before-")));
}

TEST_F(FinishedWork, ANewerBestModelIsSetAsideUnlessTheRunHasCrashed) {
  train("--out run --set train.steps=4");
  expect(0, "mv run/model run/best && rm -r " + kStep4 + " && cp -a run crashed");
  record_end(folder_ / "crashed", 2);
  // Neither a file's date nor the provenance decides.
  expect(0, "rm run/report.html && sed -i 's/: 4 steps/: 1 steps/' run/best/model.yaml");
  EXPECT_THAT(train("--out run --set train.steps=3"), HasSubstr("run/best-before-2"));
  EXPECT_THAT(train("--out crashed --set train.steps=3"), Not(HasSubstr("-before-")));
}

#ifdef OASIS_WITH_MEDIA
TEST_F(FinishedWork, RoutingDoesNotReplaceTheHeadMapOfATrainedModelOrRun) {
  train("--out run");
  test::write_file(folder_ / "run/head_map.yaml", "");
  for (const char* out : {"run", "run/model"}) {
    EXPECT_THAT(expect(2, std::string("oasis-route --model start --videos samples --out ") + out),
                HasSubstr("was trained with its own head map"));
  }
}
#endif

}  // namespace
}  // namespace oasis::train

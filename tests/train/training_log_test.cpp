#include "train/run/training_log.h"

#include <gmock/gmock.h>

#include "support/folder_test.h"

namespace oasis::train {
namespace {

using TrainingLogFiles = test::FolderTest;

TEST_F(TrainingLogFiles, HaveEachStepAtOnce) {
  TrainingLog log(folder_, 0);
  log.add(1, {{"loss/pixel", 0.5}});
  EXPECT_EQ(read_file("log.csv"), "step,name,value\n1,loss/pixel,0.5\n");
  EXPECT_THAT(read_file(*std::filesystem::directory_iterator(folder_ / "tensorboard")),
              testing::HasSubstr("loss/pixel"));
}

}  // namespace
}  // namespace oasis::train
